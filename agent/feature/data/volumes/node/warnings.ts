import { defineWarning } from '../../../../framework/warning.ts'

export const replicaDirectoryUnused = defineWarning(
  {
    code: 'replica-dir-unused',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      'The setting `--replica-dir` cannot be applied. If its disk is absent, the server holds no replicated volume.',
    remedy: 'Correct the stated cause, and restart Skein on that server.',
  },
  (directory: string | undefined, reason: string) => ({
    text: `${directory ? `--replica-dir ${directory} is not in use` : '--replica-dir was removed'}: ${reason}`,
  }),
)

export const storageNetworkMissing = defineWarning(
  {
    code: 'storage-network-missing',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      'The server has no working interface in its storage network, so its volumes are not replicated in its site.',
    remedy: 'Connect the interface and give it an address in that network, or correct the setting storage-network.',
  },
  (network: string) => ({ text: `this server has no working interface in the storage network ${network}` }),
)
