/** Valid objects of each kind that a feature reads. They refer to each other by the name `base`. */

const base = { name: 'base' }
const backend = { ...base, port: 80 }
const selector = { matchExpressions: [{ key: 'n0', operator: 'NotIn', values: ['n0'] }] }
const pod = { containers: [{ name: 'n0', image: 'skein.local/none:1', env: [{ name: 'n0', value: 'a' }] }] }
const header = { name: 'n0', value: 'a' }
const filters = [{ type: 'RequestHeaderModifier', requestHeaderModifier: { set: [header] } }]
const route = (rule: object) => ({
  parentRefs: [base],
  hostnames: ['n0.NAME.test'],
  rules: [{ backendRefs: [backend], ...rule }],
})
const path = { path: '/n0', pathType: 'Prefix', backend: { service: { ...base, port: { number: 80 } } } }
const helmValues = { values: { n0: 'a' }, valuesSecrets: [{ ...base, keys: ['large'] }] }
const policy = { everySeconds: 60, copies: 1, failover: 'manual', maxLossSeconds: 0 }
const driver = 'volumes.skein.local'
const specs = (...all: object[]) => all.map((spec) => ({ spec }))

/** `NAME` stands for the object's own name. */
export const samples: Record<string, object[]> = {
  Secret: [{ stringData: { large: 'a'.repeat(300_000), n0: 'a' } }],
  ConfigMap: [{ data: { n0: 'a' } }],
  Service: specs({
    type: 'LoadBalancer',
    ports: [{ name: 'n0', port: 80 }],
    loadBalancerSourceRanges: ['10.9.0.1/32'],
  }),
  EndpointSlice: [{ addressType: 'IPv4', ports: [{ name: 'n0', port: 80 }], endpoints: [{ addresses: ['10.9.0.1'] }] }],
  NetworkPolicy: specs({
    podSelector: selector,
    ingress: [{ from: [{ ipBlock: { cidr: '10.9.0.1/32' } }], ports: [{ port: 'n0' }] }],
  }),
  Pod: specs(pod),
  Deployment: specs({ selector: { matchLabels: base }, template: { metadata: { labels: base }, spec: pod } }),
  Namespace: [{}],
  Node: specs({ unschedulable: true, taints: [{ key: 'n0', effect: 'NoSchedule' }] }),
  PersistentVolume: specs({
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '1Ki' },
    csi: { driver, volumeHandle: 'NAME', volumeAttributes: { n0: 'a' } },
  }),
  StorageClass: [{ provisioner: driver, parameters: { mode: 'copied', every: '5m' } }],
  PersistentVolumeClaim: specs({ accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } }),
  IngressClass: specs({ controller: 'skein.local/proxy' }),
  Ingress: specs({ tls: [{ hosts: ['n0.NAME.test'] }], rules: [{ host: 'n0.NAME.test', http: { paths: [path] } }] }),
  GatewayClass: specs({ controllerName: 'skein.local/proxy' }),
  Gateway: specs({
    gatewayClassName: 'base',
    listeners: [{ name: 'n0', port: 8080, protocol: 'HTTP', hostname: '*.test' }],
  }),
  HTTPRoute: specs(route({ filters, matches: [{ path: { value: '/n0' }, headers: [header] }] })),
  GRPCRoute: specs(route({ filters, matches: [{ method: { service: 'n0' }, headers: [header] }] })),
  TLSRoute: specs(route({})),
  ReferenceGrant: specs({
    from: [{ group: '', kind: 'HTTPRoute', namespace: 'n0' }],
    to: [{ group: '', kind: 'Service' }],
  }),
  Middleware: specs(
    { retry: { attempts: 2, n0: 1 } },
    { chain: { middlewares: [base] } },
    { headers: { customRequestHeaders: { n0: 'a' }, accessControlAllowOriginListRegex: ['n0'] } },
    { ipAllowList: { sourceRange: ['10.9.0.1/32'] } },
    { stripPrefix: { prefixes: ['/n0'] } },
    { basicAuth: { secret: 'base' } },
  ),
  TLSOption: specs({ minVersion: 'VersionTLS12', cipherSuites: ['n0'] }),
  IngressRoute: specs({
    tls: { options: { name: 'NAME' } },
    routes: [{ match: 'Host(`n0.traefik.NAME.test`)', middlewares: [{ name: 'NAME' }], services: [backend] }],
  }),
  Site: specs({ values: { n0: 'a' }, arpTargets: ['10.9.0.1'] }),
  SiteDeployment: specs({
    replicas: 0,
    siteSelector: selector,
    values: { n0: 'a'.repeat(4096) },
    overrides: [{ site: 'n0', values: { n0: 'a' } }],
    template: { spec: pod },
  }),
  SiteStack: specs({
    paused: true,
    siteSelector: selector,
    values: { n0: 'a'.repeat(4096) },
    overrides: [{ site: 'n0', values: { n0: 'a' }, chartValues: { n0: 'a' } }],
    secrets: [{ name: 'n0' }],
    chart: { content: 'H4sI', values: { n0: '$(n0)' } },
  }),
  HelmChartConfig: specs(helmValues),
  HelmChart: specs({ ...helmValues, chartContent: 'H4sI', set: { n0: 'a' }, securityContext: { runAsUser: 1 } }),
  IPAddressPool: specs({ addresses: ['10.9.0.1/32'], serviceAllocation: { serviceSelectors: [selector] } }),
  L2Advertisement: specs({ ipAddressPools: ['base'], nodeSelectors: [selector], interfaces: ['n0'] }),
  BFDProfile: specs({ receiveInterval: 300 }),
  Community: specs({ communities: [{ name: 'n0', value: '64512:1' }] }),
  BGPPeer: specs({ myASN: 64_512, peerASN: 64_513, peerAddress: '10.8.0.1', nodeSelectors: [selector] }),
  BGPAdvertisement: specs({ communities: ['n0'], peers: ['base'], nodeSelectors: [selector] }),
  Upgrade: specs({ manifest: '{}', signature: 'a' }),
  Volume: [
    {
      spec: { mode: 'copied', sizeBytes: 1, claim: { ...base, namespace: 'n0', uid: 'a' }, policy },
      status: {
        epoch: 1,
        primary: 'absent',
        copies: ['n0'],
        snapshots: [{ name: 'user-n0' }],
        behindSince: { n0: 'a' },
      },
    },
  ],
  VolumeSnapshotClass: [{ driver, deletionPolicy: 'Delete', parameters: { n0: 'a' } }],
  VolumeSnapshot: specs({ source: { persistentVolumeClaimName: 'base' } }),
  VolumeSnapshotContent: specs({
    driver,
    deletionPolicy: 'Retain',
    source: { snapshotHandle: 'n0' },
    volumeSnapshotRef: { ...base, namespace: 'n0' },
  }),
}

/** The ConfigMaps in kube-system, with those of their keys that have a grammar of their own. */
export const settingKeys: Record<string, string[]> = {
  'admission-configuration': ['PodSecurity', 'ResourceQuota'],
  'audit-policy': ['policy.yaml'],
  'authentication-configuration': ['config.yaml'],
  'kube-dns': ['hosts', 'stubDomains', 'upstreamNameservers'],
  'skein-backup': ['destinations', 'every', 'volumeRate'],
  'skein-bandwidth': ['download', 'hours'],
  'skein-ingress': ['proxy-real-ip-cidr', 'whitelist-source-range', 'hide-headers'],
  'skein-site-authority': ['domains'],
  'skein-upgrade': ['trustedKeys', 'windows'],
}
