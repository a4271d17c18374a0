import type { Prediction, ThirdVote } from './prediction.ts'

/** What `skein site check` can find. The codes are printed as JSON and never change. */
export const remedies = {
  'single-node': 'Add a second server to the site.',
  'single-voter': 'Run three voters or a witness, or make the namespaces autonomous.',
  'failover-disabled': 'Run skein failover enable.',
  'no-failover': 'Run the pod on a full peer that has another full peer in its site, and repair failed features.',
  pvc: 'Run skein protect NAMESPACE, or replicate the data in the application.',
  statefulset: 'Run skein protect NAMESPACE, or run a replica on each server.',
  'no-replica': 'See skein volumes describe NAMESPACE/PVC.',
  'not-bound': 'Run skein protect NAMESPACE.',
  'no-site-log': "Connect and upgrade the site's servers, and see skein status there.",
  'no-third-vote':
    'Add a third server or a witness to the site, or set spec.tieBreaker: router on the Site. Otherwise, run skein site takeover after such a failure.',
  'not-ready': 'See skein health, and run the check again when the node is ready.',
  lease: 'Turn off its leader election, or make sure that the application works without it.',
  'pool-address': "Give the Service an address from a pool on the site's network: see skein pool.",
  'no-deployment': 'Use a Deployment.',
  toleration: 'Remove the toleration for node.kubernetes.io/unreachable.',
  'no-room': 'Lower the requests, or add a server to the site.',
  'no-matching-node': "Change the pod's placement rules, or the neighbours' labels and taints.",
  'image-missing': 'Wait until the node has pulled the image, or run skein images import there.',
  quorum: 'Choose where the voters are with skein site home.',
  'not-autonomous': 'Run kubectl label namespace NAME skein.local/autonomy=site.',
  'no-autonomy': 'Run the pods on full peers, and repair failed features.',
  'service-elsewhere': 'Run one of its pods in the site, if pods there depend on it.',
  'webhook-elsewhere': 'Run the webhook in the site, exclude the namespace, or set failurePolicy: Ignore.',
} as const

export interface Finding {
  code: keyof typeof remedies
  /** A note does not fail the check. */
  severity: 'problem' | 'note'
  subject: string
  text: string
  remedy: string
}

export function finding(
  code: Finding['code'],
  subject: string,
  text: string,
  severity: Finding['severity'] = 'problem',
): Finding {
  return { code, severity, subject, text, remedy: remedies[code] }
}

export interface SiteReport {
  site: string
  /** What would not survive the loss of the site's connection. */
  cut: Finding[]
  /** What would not survive the death of one of its nodes. */
  nodeFailure: Finding[]
  /** What else would not survive a death during a cut. Release 0.3.0 lacks this field and those below. */
  nodeFailureDuringCut?: Finding[]
  /** For each workload and failure. */
  predictions?: Prediction[]
  /** Only for a site that has a site log and several servers. */
  thirdVote?: ThirdVote
}
