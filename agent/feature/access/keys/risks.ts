import { findKeyFiles } from '../../../cluster/recovery-key-files.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Peers } from '../../../framework/peer-rpc.ts'
import { defineRisk, type RiskFindings } from '../../../framework/warning.ts'

export const noRecoveryKey = defineRisk(
  {
    code: 'no-recovery-key',
    summary: 'The cluster has no recovery key. It gets one when its upgrade is confirmed.',
    remedy: 'Run skein keys rotate --recovery-key-file FILE, and keep that file outside the cluster.',
  },
  () => ({ text: 'the cluster has no recovery key, so only the keyring of a server can decrypt its backups' }),
)

export const recoveryKeyOnServer = defineRisk(
  {
    code: 'recovery-key-on-server',
    summary: 'A file to which Skein wrote a recovery key, or from which a restore read it, is still on a server.',
    remedy: 'Copy the file to a safe place outside the cluster, and then delete it from the server.',
  },
  (node: string, paths: string[]) => ({
    subject: node,
    aboutNodes: [node],
    text: `the recovery key is still in ${paths.join(' and ')} on ${node}, and would be lost or stolen with that server`,
  }),
)

export async function keyRisks(hasRecoveryKey: boolean, peers: Peers, directory: DataDirectory): Promise<RiskFindings> {
  if (!hasRecoveryKey) return { risks: [noRecoveryKey()] }
  const { found, silent } = await findKeyFiles(peers, directory)
  return {
    risks: found.map(({ node, paths }) => recoveryKeyOnServer(node, paths)),
    unknown: silent.length > 0 ? [`${silent.join(', ')} could not be checked for a recovery key file`] : [],
  }
}
