import { age, nameOf } from '../../columns/cell-text.ts';
import { forbidden, invalid, required, tooLong, type FieldError } from '../../meta/field-error.ts';
import { keepMetadata } from '../../meta/keep-metadata.ts';
import { byteLength, nameIsDnsSubdomain, rangeMessage, mapBytes } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type { VolumeAttachment, VolumeAttachmentSource, VolumeError } from '../../types/storage-v1.ts';
import { csiDriverName } from '../../validation/csi-driver-name.ts';
import { dnsSubdomain } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';

const attachmentMetadataBytesMax = 256 * 1024;
const volumeErrorBytesMax = 1024;

const int32Max = 2 ** 31 - 1;

function validateSource(source: VolumeAttachmentSource | undefined, path: string): FieldError[] {
  const { inlineVolumeSpec: inline, persistentVolumeName: name } = source ?? {};
  const either = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName';
  if (!inline && name === undefined) return [required(path, either)];
  if (inline && name !== undefined) return [forbidden(path, either)];
  if (name !== '') return [];
  return [required(`${path}.persistentVolumeName`, 'must specify non empty persistentVolumeName')];
}

function validateVolumeError(error: VolumeError | undefined, path: string): FieldError[] {
  const { message = '', errorCode } = error ?? {};
  const errors = byteLength(message) > volumeErrorBytesMax ? [tooLong(`${path}.message`, volumeErrorBytesMax)] : [];
  if (errorCode === undefined || errorCode >= 0) return errors;
  return [...errors, invalid(`${path}.errorCode`, errorCode, rangeMessage(0, int32Max))];
}

function validateAttachment({ metadata, spec, status }: VolumeAttachment): FieldError[] {
  const volume = spec?.source?.persistentVolumeName;
  const bytes = mapBytes(status?.attachmentMetadata);
  return [
    ...validateObjectMeta(metadata, false, nameIsDnsSubdomain),
    ...csiDriverName('spec.attacher', spec?.attacher),
    ...validateSource(spec?.source, 'spec.source'),
    ...dnsSubdomain('spec.nodeName', spec?.nodeName ?? ''),
    ...(bytes > attachmentMetadataBytesMax ? [tooLong('status.attachmentMetadata', attachmentMetadataBytesMax)] : []),
    ...validateVolumeError(status?.attachError, 'status.attachError'),
    ...validateVolumeError(status?.detachError, 'status.detachError'),
    ...(volume === undefined ? [] : dnsSubdomain('spec.source.persistentVolumeName', volume)),
  ];
}

const validateAttachmentUpdate = (attachment: VolumeAttachment, old: VolumeAttachment): FieldError[] => [
  ...validateAttachment(attachment),
  ...validateImmutable(attachment.spec, old.spec, 'spec', null),
];

export const volumeAttachment = kind<VolumeAttachment>({
  group: 'storage.k8s.io',
  version: 'v1',
  plural: 'volumeattachments',
  unconditionalUpdate: false,
  returnsDeleted: true,
  validate: validateAttachment,
  validateUpdate: validateAttachmentUpdate,
  validateStatusUpdate: validateAttachmentUpdate,
  prepareForCreate(object) {
    object.status = { attached: false };
  },
  prepareForStatusUpdate: keepMetadata,
  resetFields: { status: ['metadata', 'spec'] },
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      object.spec?.attacher,
      object.spec?.source?.persistentVolumeName ?? '',
      object.spec?.nodeName,
      object.status?.attached ?? false,
      age(object, nowMs),
    ],
    texts: {
      Attacher: ['storage.v1.VolumeAttachmentSpec', 'attacher'],
      PV: ['storage.v1.VolumeAttachmentSource', 'persistentVolumeName'],
      Node: ['storage.v1.VolumeAttachmentSpec', 'nodeName'],
      Attached: ['storage.v1.VolumeAttachmentStatus', 'attached'],
    },
  },
});
