import type { EncryptionStatus } from './rpc.ts'

export function statusText({ state, key, secrets, unencryptedUntil, erasure }: EncryptionStatus): string {
  if (state === 'disabled') return 'Secrets are not encrypted at rest. To encrypt them, upgrade the cluster.'
  const total = secrets.activeKey + secrets.earlierKey + secrets.unencrypted
  const lines = [
    `Secrets are ${state === 'rewriting' ? 'being ' : ''}encrypted with key ${key} (${secrets.activeKey} of ${total}).`,
  ]
  if (unencryptedUntil !== undefined) {
    const time = `${unencryptedUntil.slice(0, 19)}Z`
    lines.push(
      ...historyLines(erasure),
      `Files that "skein backup save" wrote until ${time} contain unencrypted Secrets: replace them.`,
      'Scheduled backups until that time are encrypted as a whole, but restore a cluster with unencrypted Secrets.',
    )
  }
  return lines.join('\n')
}

function historyLines(erasure: EncryptionStatus['erasure']): string[] {
  if (erasure === undefined)
    return [
      'The change history may contain unencrypted versions. To erase them, run: skein secrets encrypt --forget-history',
    ]
  const headings = {
    erased: 'Unencrypted history is erased on',
    erasing: 'Unencrypted history is being erased on',
    offline: 'Unencrypted history remains until these nodes return',
  }
  const groups = [...Map.groupBy(erasure, ({ state }) => state)]
  return [
    ...groups.map(
      ([state, nodes]) =>
        `${headings[state]}: ${nodes
          .map(({ node }) => node)
          .sort()
          .join(', ')}`,
    ),
    ...erasure.flatMap(({ node, leftovers }) =>
      leftovers.map((path) => `${path} on ${node} may contain unencrypted Secrets: delete it if you do not need it.`),
    ),
  ]
}
