/** A stock Kubernetes node on the runtime of Skein's payload. Its programs have their defaults, except where a comment says why not. */
import { dirname, join } from 'node:path'
import { readHostCapabilities } from '../../agent/worker/runtime/host-capabilities.ts'
import { createCa, issueCertificate } from '../../mesh/identity/certificate.ts'
import { optimisedProgram } from '../conformance/programs.ts'
import { kernelSettings } from '../stock/stock-node.ts'
import { type BenchHost, type Installation, nodeAddress, nodeName } from './bench-host.ts'
import type { RoundOptions } from './round.ts'
import { registryHost } from './stage.ts'

/** Builds what is missing, and returns the programs' folder. */
export async function stockPrograms(): Promise<string> {
  for (const name of [
    'kube-apiserver',
    'kube-controller-manager',
    'kube-scheduler',
    'kube-proxy',
    'etcd',
    'coredns',
  ] as const)
    await optimisedProgram(name)
  return dirname(await optimisedProgram('kubelet'))
}

const users = {
  server: [nodeName],
  admin: ['admin', 'system:masters'],
  kubelet: [`system:node:${nodeName}`, 'system:nodes'],
  manager: ['system:kube-controller-manager'],
  scheduler: ['system:kube-scheduler'],
  proxy: ['system:kube-proxy'],
}

async function credentialFiles(): Promise<Record<string, string | object>> {
  const dates = { nowMs: Date.now(), lifetimeMs: 24 * 3600_000 }
  const ca = await createCa('bench', dates.nowMs, dates.lifetimeMs)
  const files: Record<string, string | object> = { 'ca.crt': ca.certificatePem }
  for (const [name, [commonName, ...organizations]] of Object.entries(users)) {
    const subject = { commonName: commonName!, organizations, addresses: ['127.0.0.1', nodeAddress] }
    const { certificatePem, keyPem } = await issueCertificate(ca, { ...dates, ...subject, uses: ['server', 'client'] })
    const cluster = { server: 'https://127.0.0.1:6443', 'certificate-authority-data': btoa(ca.certificatePem) }
    files[`${name}.crt`] = certificatePem
    files[`${name}.key`] = keyPem
    files[`${name}.conf`] = {
      'current-context': 'c',
      contexts: [{ name: 'c', context: { cluster: 'c', user: 'c' } }],
      clusters: [{ name: 'c', cluster }],
      users: [
        { name: 'c', user: { 'client-certificate-data': btoa(certificatePem), 'client-key-data': btoa(keyPem) } },
      ],
    }
  }
  return files
}

function configurationFiles({ cgroupRoot, disk }: BenchHost, runtime: string): Record<string, string | object> {
  const ipam = { type: 'host-local', subnet: '10.42.0.0/24', routes: [{ dst: '0.0.0.0/0' }] }
  const plugins = [
    { type: 'ptp', ipam },
    { type: 'bandwidth', capabilities: { bandwidth: true } },
  ]
  return {
    'cni/10-pods.conflist': { cniVersion: '1.0.0', name: 'pods', plugins },
    'kubelet.json': {
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      kind: 'KubeletConfiguration',
      authentication: { x509: { clientCAFile: 'ca.crt' } },
      tlsCertFile: 'server.crt',
      tlsPrivateKeyFile: 'server.key',
      clusterDNS: [nodeAddress],
      clusterDomain: 'cluster.local',
      volumePluginDir: '/var/lib/flex',
      cgroupRoot,
      failSwapOn: false,
      failCgroupV1: false,
    },
    // As in Skein, containerd does not sample each container every second.
    'containerd.toml': `version = 3
imports = []
[plugins."io.containerd.internal.v1.opt"]
  path = "/var/lib/opt"
[plugins."io.containerd.cri.v1.images"]
  pinned_images = { sandbox = "${registryHost}/pause:1" }
  registry = { config_path = "${disk}/etc/certs.d" }
[plugins."io.containerd.cri.v1.runtime"]
  restrict_oom_score_adj = ${!readHostCapabilities(disk).mayLowerOomScore}
  stats_collect_period = "876000h"
  cni = { bin_dirs = ["${runtime}/cni"], conf_dir = "${disk}/etc/cni" }
[plugins."io.containerd.nri.v1.nri"]
  disable = true
`,
    Corefile:
      '.:53 {\n errors\n kubernetes cluster.local in-addr.arpa {\n  kubeconfig admin.conf c\n }\n cache 30\n loadbalance\n}\n',
  }
}

export async function installStock(host: BenchHost, { runtime, programs }: RoundOptions): Promise<Installation> {
  const etc = join(host.disk, 'etc')
  for (const [name, content] of Object.entries({ ...(await credentialFiles()), ...configurationFiles(host, runtime) }))
    await Bun.write(join(etc, name), typeof content === 'string' ? content : JSON.stringify(content))
  const settings = Object.entries(kernelSettings).map(
    ([name, value], index) =>
      `echo ${value} >/run/setting${index}; mount --bind /run/setting${index} /proc/sys/${name}`,
  )
  const tls = '--tls-cert-file server.crt --tls-private-key-file server.key'
  // As in k3s on one server, there are no elections, and each controller has its own account and so its own rate limit.
  // The size of the connection table belongs to the machine.
  const script = `cd ${etc}; export PATH=${programs}:${runtime}/bin:$PATH
    ${settings.join('\n')}
    echo 1 >/proc/sys/net/ipv4/ip_forward
    start() { "$@" >>"/var/log/$1.log" 2>&1 & }
    start etcd --data-dir /var/lib/etcd
    LD_LIBRARY_PATH=${runtime}/lib start containerd --config containerd.toml
    until (: </dev/tcp/127.0.0.1/2379) 2>/dev/null; do sleep 0.02; done
    start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address ${nodeAddress} ${tls} \
      --service-cluster-ip-range 10.43.0.0/16 --client-ca-file ca.crt --authorization-mode Node,RBAC \
      --service-account-key-file server.crt --service-account-signing-key-file server.key \
      --service-account-issuer https://kubernetes.default.svc --kubelet-preferred-address-types InternalIP \
      --kubelet-client-certificate admin.crt --kubelet-client-key admin.key
    until curl -fso /dev/null --cacert ca.crt --cert admin.crt --key admin.key https://127.0.0.1:6443/readyz; do sleep 0.2; done
    start kube-controller-manager --kubeconfig manager.conf --leader-elect=false --use-service-account-credentials ${tls} \
      --service-account-private-key-file server.key --root-ca-file ca.crt --flex-volume-plugin-dir /var/lib/flex
    start kube-scheduler --kubeconfig scheduler.conf --leader-elect=false ${tls}
    start kubelet --kubeconfig kubelet.conf --config kubelet.json --node-ip ${nodeAddress}
    start kube-proxy --kubeconfig proxy.conf --proxy-mode nftables --cluster-cidr 10.42.0.0/16 --conntrack-max-per-core 0
    start coredns -conf Corefile`
  return { script, kubeconfig: join(etc, 'admin.conf'), registries: join(etc, 'certs.d') }
}
