import { keySets } from '../../../../mesh/identity/keys/key-sets.ts'
import type { Exposure, Rotation } from '../../../../mesh/identity/keys/rotation-record.ts'
import { exposedSecrets } from './exposed-secrets.ts'
import type { Needs } from './needs.ts'
import { oldKeyUsers } from './old-key-users.ts'
import type { ManualStep } from './shared/key-status.ts'

/** What only people can repair after an exposure. A step that has items is left out when none remain. */
export async function manualSteps(node: Needs, rotation: Rotation, exposure: Exposure): Promise<ManualStep[]> {
  const { membership } = node.cluster
  const always = (code: string, text: string) => ({ code, text, items: [] })
  const ifAny = (code: string, text: string, items: string[]) => (items.length > 0 ? [{ code, text, items }] : [])
  const isComplete = rotation.phase === 'complete'
  const recoveryKey = always(
    'recovery-key',
    `The recovery key was not replaced, and it opens the new keys in every new backup. If a copy was on the server, or the intruder reached the cluster, run skein keys rotate --exposed --since ${new Date(exposure.sinceMs).toISOString()} --recovery-key-file FILE`,
  )
  return [
    ...(keepsRecoveryKey(node, rotation) ? [recoveryKey] : []),
    ...ifAny(
      'quarantined-nodes',
      'Check these machines, then run skein keys admit NAME or skein node remove NAME.',
      membership.nodes.filter(({ key }) => membership.isQuarantined(key)).map(({ name }) => name),
    ),
    always(
      'node-keys',
      'Every other node in skein node list is trusted. If the intruder added one or was root on one, rotate again with --stolen NAME, and reinstall it.',
    ),
    always(
      'changes',
      `Review the changes since the break-in, especially to RBAC, webhooks and workloads: skein log --since ${new Date(exposure.sinceMs).toISOString()}`,
    ),
    ...ifAny(
      'suspended-certificates',
      'These certificates were issued since the break-in. Run skein keys admit ID for each one that you know.',
      node.userCertificates.suspended().map(({ id, name }) => `${id} (${name})`),
    ),
    ...ifAny(
      'copied-certificates',
      'These certificates were created on a stolen node and still work. Their files may be on it: run skein user revoke --id ID.',
      node.userCertificates
        .overview()
        .certificates.filter(
          (one) => one.state === 'active' && exposure.stolen.includes(one.node) && one.timeMs < rotation.startedMs,
        )
        .map(({ id, name }) => `${id} (${name})`),
    ),
    ...ifAny(
      'secrets',
      'The intruder can read these Secrets. Once the rotation is complete, replace each credential at its source.',
      await exposedSecrets(node, rotation.completedMs),
    ),
    ...ifAny(
      'old-tokens',
      'These clients used an old token until it was retired. Restart them, or give them a new token.',
      isComplete ? await oldKeyUsers(node, rotation) : [],
    ),
    always(
      'host-credentials',
      "Replace the credentials in the node's own files: for backup destinations, registries and proxies. The stolen keys decrypt all earlier cluster backups and volume backups.",
    ),
    always(
      'old-ca',
      'Replace every earlier kubeconfig and profile (skein user add or skein kubeconfig), and restart pods that call the API. They still trust the old CA, with which the intruder can pose as the API.',
    ),
    always('site-ca', "If browsers trust the cluster's site CA, replace it with the new one: skein certificate trust"),
    always(
      'publish-key',
      "If a rendezvous server publishes your applications, replace the cluster's key there: skein publish key",
    ),
  ]
}

function keepsRecoveryKey({ liveKeyring }: Needs, { number, recoveryPublicKey }: Rotation): boolean {
  const before = keySets(liveKeyring.current).findLast((set) => set.number < number)?.recoveryPublicKey
  return before !== undefined && before === (recoveryPublicKey ?? before)
}
