/** What `skein site check` can find. The codes are printed as JSON and never change. */
export const remedies = {
  'single-node': 'Add a second server to the site.',
  'single-voter': 'Run three voters or a witness, or make the namespaces autonomous.',
  'failover-disabled': 'Run skein failover enable.',
  'no-failover': 'Run the pod on a full peer that has another full peer in its site, and repair failed features.',
  pvc: 'Run skein protect NAMESPACE, or replicate the data in the application.',
  statefulset: 'Run skein protect NAMESPACE, or run a replica on each server.',
  'no-replica': 'See skein volumes show NAMESPACE/PVC.',
  'not-bound': 'Run skein protect NAMESPACE.',
  'no-site-log': "Resolve the site's incidents in skein health first. If it has none, see skein status on its servers.",
  'no-third-vote':
    'Add a third server or a witness to the site, or set spec.tieBreaker: router on the Site. Otherwise, run skein site takeover after such a failure.',
  'vote-unavailable': "Check the site's other servers, and its witness or connection: see skein status on its servers.",
  'guard-unreachable': "Allow UDP port 28480 between the site's servers, and see skein status there.",
  'not-ready': 'See skein health, and run the check again when the node is ready.',
  lease: 'Turn off its leader election, or make sure that the application works without it.',
  'pool-address': "Give the Service an address from a pool on the site's network: see skein pool.",
  'no-deployment': 'Use a Deployment.',
  toleration: 'Remove the toleration for node.kubernetes.io/unreachable.',
  'no-room': 'Lower the requests, or add a server to the site.',
  'no-matching-node':
    "If a neighbour is cordoned, run kubectl uncordon NODE. Otherwise change the pod's placement rules, or the neighbours' labels and taints.",
  'image-missing':
    'Run skein images pull IMAGE --node NODE, or skein images add there. Full peers prefetch the images of protected namespaces, and skein health reports if that keeps failing.',
  quorum: 'Choose where the voters are with skein site home.',
  'not-autonomous': 'Run kubectl label namespace NAME skein.local/autonomy=site.',
  'no-autonomy': 'Run the pods on full peers, and repair failed features.',
  'service-elsewhere': 'Run one of its pods in the site, if pods there depend on it.',
  'webhook-elsewhere': 'Run the webhook in the site, exclude the namespace, or set failurePolicy: Ignore.',
} as const
