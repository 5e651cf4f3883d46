/** The folder of the join tokens that this machine has issued: one file per token, named by the hash of its secret. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import { linkFileOf, readLinkFile } from '../state/config/machine-table.ts';
import { readNames } from '../state/folders/folder-content.ts';
import { hashOf } from '../link/identity.ts';
import type { Invitation } from '../link/token.ts';

const folderOf = (dataDir: string): string => linkFileOf(dataDir, 'invitations');
const fileOf = (dataDir: string, id: string): string => join(folderOf(dataDir), `${id}.json`);

export const findInvitation = (dataDir: string, secret: string): Invitation | undefined =>
  readLinkFile<Invitation>(fileOf(dataDir, hashOf(secret)));

export const invitationsIn = (dataDir: string): Invitation[] =>
  readNames(folderOf(dataDir))
    .filter((name) => name.endsWith('.json'))
    .flatMap((name) => readLinkFile<Invitation>(join(folderOf(dataDir), name)) ?? []);

export const saveInvitation = (dataDir: string, invitation: Invitation): void =>
  writeWholeSync(fileOf(dataDir, invitation.id), JSON.stringify(invitation));

export const deleteInvitation = (dataDir: string, { id }: Invitation): void =>
  rmSync(fileOf(dataDir, id), { force: true });
