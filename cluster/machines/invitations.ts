/** The inviter's records of its tokens: a file for each, named by the hash of the secret. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import { linkFileOf, readLinkFile } from '../config/machine-table.ts';
import { namesIn } from '../folders/folder-content.ts';
import { hashOf } from '../link/identity.ts';

export interface Invitation {
  readonly id: string;
  readonly isReplica: boolean;
  readonly untilMs: number;
  /** the key of the machine that has used it. Only that machine may use it again, to continue its join */
  readonly usedBy?: string;
  /** true once that machine has connected, so that it has all that it needs */
  readonly hasArrived?: boolean;
}

const folderOf = (dataDir: string): string => linkFileOf(dataDir, 'invitations');
const fileOf = (dataDir: string, id: string): string => join(folderOf(dataDir), `${id}.json`);

export const findInvitation = (dataDir: string, secret: string): Invitation | undefined =>
  readLinkFile<Invitation>(fileOf(dataDir, hashOf(secret)));

export const invitationsIn = (dataDir: string): Invitation[] =>
  namesIn(folderOf(dataDir))
    .filter((name) => name.endsWith('.json'))
    .flatMap((name) => readLinkFile<Invitation>(join(folderOf(dataDir), name)) ?? []);

export const saveInvitation = (dataDir: string, invitation: Invitation): void =>
  writeWholeSync(fileOf(dataDir, invitation.id), JSON.stringify(invitation));

export const deleteInvitation = (dataDir: string, { id }: Invitation): void =>
  rmSync(fileOf(dataDir, id), { force: true });
