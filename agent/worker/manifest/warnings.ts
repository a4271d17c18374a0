import { defineWarning } from '../../framework/warning.ts'

export const tooManyManifests = defineWarning(
  {
    code: 'manifest-folder-full',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The folder of static pods holds too many files.',
    remedy: 'Remove files from the folder.',
  },
  (path: string, limit: number) => ({ text: `${path} holds more than ${limit} files` }),
)

export const manifestFolderUnreadable = defineWarning(
  {
    code: 'manifest-folder-unreadable',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-failed'],
    summary: 'The folder of static pods cannot be read.',
    remedy: "Correct the folder's permissions.",
  },
  (path: string, reason: string) => ({ text: `the manifests in ${path} are not read: ${reason}` }),
)

export const manifestInvalid = defineWarning(
  {
    code: 'manifest-invalid',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A static pod manifest is not run.',
    remedy: 'Correct or remove the file.',
  },
  (path: string, reason: string) => ({ subject: path, text: `the manifest ${path} is not run: ${reason}` }),
)

export const manifestFieldsIgnored = defineWarning(
  {
    code: 'manifest-fields-ignored',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A static pod manifest has unknown fields.',
    remedy: 'Correct or remove the stated fields.',
  },
  (path: string, fields: readonly string[]) => ({
    subject: path,
    text: `the manifest ${path} runs with unknown fields ignored: ${fields.join(', ')}`,
  }),
)
