import { readFile, stat } from 'node:fs/promises'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import { PeerCall, type Peers } from '../../../framework/peer-rpc.ts'
import { defineRisk, type RiskFindings } from '../../../framework/warning.ts'

export const noRecoveryKey = defineRisk(
  {
    code: 'no-recovery-key',
    summary: 'The cluster has no recovery key.',
    remedy: 'Run skein keys rotate --recovery-key-file FILE, and keep that file outside the cluster.',
  },
  () => ({ text: 'the cluster has no recovery key, so only the keyring of a server can decrypt its backups' }),
)

export const recoveryKeyOnServer = defineRisk(
  {
    code: 'recovery-key-on-server',
    summary: 'The file to which Skein wrote a recovery key is still on a server.',
    remedy: 'Copy the file to a safe place outside the cluster, and then delete it from the server.',
  },
  (node: string, paths: string[]) => ({
    subject: node,
    aboutNodes: [node],
    text: `the recovery key is still in ${paths.join(' and ')} on ${node}, and would be lost or stolen with that server`,
  }),
)

export const keyFilesCall = new PeerCall<object, string[]>('recovery-key-files', 5000)

const maxCheckedFiles = 10

function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT' && error.code !== 'ENOTDIR') throw error
}

/** The recovery key files that were written on this server and still exist. Their content is not read. */
export async function remainingKeyFiles({ recoveryKeyPaths }: DataDirectory): Promise<string[]> {
  const recorded = (await readFile(recoveryKeyPaths, 'utf8').catch(ignoreMissing)) ?? ''
  const paths = [...new Set(recorded.split('\n').filter(Boolean).slice(-maxCheckedFiles))]
  const files = await Promise.all(paths.map((path) => stat(path).catch(ignoreMissing)))
  return paths.filter((_, index) => files[index]?.size)
}

export async function keyRisks(hasRecoveryKey: boolean, peers: Peers, directory: DataDirectory): Promise<RiskFindings> {
  if (!hasRecoveryKey) return { risks: [noRecoveryKey()] }
  const results = await keyFilesCall.askAll(peers, {}, () => remainingKeyFiles(directory))
  const silent = results.flatMap(({ peer, error }) => (error ? peer.name : []))
  return {
    risks: results.flatMap((one) =>
      'response' in one && one.response.length > 0 ? recoveryKeyOnServer(one.peer.name, one.response) : [],
    ),
    unknown: silent.length > 0 ? [`${silent.join(', ')} could not be checked for a recovery key file`] : [],
  }
}
