/** The options of `k3s server` and `k3s agent` that Skein does not have. A name that ends in `*` is a prefix. */
type Table = readonly (readonly [names: string, advice: string])[]

/** Ignoring one of these could lose a protection or a backup, put data elsewhere, or create a cluster by mistake. */
// biome-ignore format: one line for each group
const unsupported: Table = [
  ['token agent-token cluster-secret', 'a join token does not belong in this file or flag. Create one with skein token, and run skein install --join TOKEN-FILE'],
  ['server token-file agent-token-file', 'run skein install --join TOKEN-FILE. The token from skein token also says where the cluster is'],
  ['cluster-reset', 'use skein recover'],
  ['cluster-reset-restore-path', 'use skein backup restore'],
  ['supervisor-port lb-server-port apiserver-port apiserver-bind-address', 'set listen for the API, and mesh-listen for other nodes'],
  ['cluster-dns', 'the DNS address follows from service-cidr'],
  ['vpn-auth vpn-auth-file', 'nodes connect through their own encrypted links, also behind NAT. See rendezvous'],
  ['disable-kube-proxy', 'the Service proxy is built in, uses nftables and always runs'],
  ['etcd-s3-access-key etcd-s3-secret-key etcd-s3-session-token etcd-s3-config-secret', 'put the credentials in the file that snapshots-credentials names'],
  ['etcd-s3*', 'set snapshots: s3://BUCKET/PREFIX and snapshots-credentials'],
  ['etcd-snapshot-dir', 'set snapshots: /FOLDER'],
  ['datastore-* kine-tls', 'the replicated store is built in, and there is no etcd or external database'],
  ['secrets-encryption', 'a new cluster encrypts Secrets by default. See skein secrets'],
  ['kube-apiserver-arg', 'use the ConfigMaps audit-policy, authentication-configuration and admission-configuration in kube-system, and the audit-log-* keys'],
  ['kube-controller-manager-arg kube-controller-arg kube-scheduler-arg', 'the controllers and the scheduler take no arguments. For failover times, see skein failover'],
  ['disable-apiserver disable-controller-manager disable-scheduler disable-etcd', 'control plane roles are assigned automatically. For a node without them, join it as an edge node'],
  ['disable-agent', 'set node-taint: CriticalAddonsOnly=true:NoExecute to keep pods away'],
  ['no-deploy', 'set disable'],
  ['default-local-storage-path', 'set the parameter nodePath of a StorageClass'],
  ['embedded-registry', 'nodes share images unless disable-image-sharing is set'],
  ['system-default-registry airgap-extra-registry', 'Skein pulls no system images. For other images, set a mirror in registries.yaml'],
  ['default-runtime', 'set runtime-handler, and runtimeClassName in the pods'],
  ['selinux', 'the embedded runtime does not label containers. Set container-runtime-endpoint to a runtime that does'],
  ['with-node-id', 'set a unique node-name, or replace to take over the name of a lost node'],
  ['rootless', 'a node runs as root. For unprivileged pods, set hostUsers: false'],
  ['etcd-disable-snapshots', 'use skein backup schedule'],
  ['flannel-backend no-flannel', 'the pod network is built in and cannot be replaced. For CNI add-ons, set cni-conf-dir'],
  ['image-service-endpoint', 'set container-runtime-endpoint to the CRI socket of your runtime'],
]

// biome-ignore format: one line for each group
const harmless: Table = [
  ['cluster-init', 'a server without a join token creates a cluster that others can join'],
  ['debug v vmodule', 'set log-level: debug'],
  ['log alsologtostderr', 'the log goes to standard error: read it with journalctl -u skein'],
  ['advertise-address advertise-port', 'nodes find each other automatically. Set advertise for a forwarded port, or api-address for a virtual IP'],
  ['tls-san-security', "the API's certificate only ever has the configured names"],
  ['service-node-port-range', 'the range is always 30000-32767. Use a LoadBalancer Service for other ports'],
  ['flannel-*', 'the pod network is built in and chooses its own paths. To encrypt it on private networks too, set encrypt: always'],
  ['servicelb-namespace', 'the load balancer runs no pods. See skein pool'],
  ['etcd-snapshot-*', 'use skein backup schedule'],
  ['etcd-expose-metrics supervisor-metrics enable-pprof', 'metrics are always served. See skein monitoring and skein support-bundle'],
  ['kube-cloud-controller-* disable-cloud-controller', 'there is no cloud controller'],
  ['helm-*', 'the Helm controller has no settings, and always runs the bundled Helm'],
  ['docker', "pods run in the embedded containerd, without Docker's images. Use skein images add, or set container-runtime-endpoint"],
  ['snapshotter', 'the snapshotter is chosen to suit the file system'],
  ['nonroot-devices', "devices always belong to the container's user"],
  ['node-internal-dns node-external-dns', "a Node has no DNS addresses. For names in the API's certificate, set tls-san"],
  ['protect-kernel-defaults', 'Skein sets the kernel parameters that it needs. See skein check'],
  ['prefer-bundled-bin', 'the bundled programs are always used'],
  ['secrets-encryption-*', 'a new cluster encrypts Secrets with its own cipher. See skein secrets'],
  ['egress-selector-mode disable-apiserver-lb', 'nodes connect through their own encrypted links, also behind NAT'],
  ['kube-proxy-arg', 'the Service proxy is built in, and takes no arguments'],
  ['etcd-arg', 'the replicated store is built in, and takes no arguments'],
  ['pause-image', 'the pause image is built in'],
]

export interface K3sKey {
  advice: string
  /** The node may start without it. */
  isHarmless: boolean
}

/** Undefined for a name that is not such an option. */
export function k3sKey(key: string): K3sKey | undefined {
  if (!/^[a-z0-9-]{1,64}$/.test(key)) return undefined
  const matches = (name: string) => (name.endsWith('*') ? key.startsWith(name.slice(0, -1)) : key === name)
  const found = [...unsupported, ...harmless].find(([names]) => names.split(' ').some(matches))
  return found && { advice: found[1], isHarmless: harmless.includes(found) }
}

/** Says what to use instead of an option of k3s. Undefined for any other name. */
export function k3sAdvice(key: string): string | undefined {
  const found = k3sKey(key)
  return found && `${key} is a k3s option that does not apply: ${found.advice}`
}
