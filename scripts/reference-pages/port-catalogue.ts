export interface PortEntry {
  protocols: readonly ('TCP' | 'UDP')[]
  /** Empty if the kernel or the user chooses the port. */
  ports: readonly number[]
  /** Shown in place of the numbers. */
  label?: string
  /** `all`: every address of the host. `overlay`: the node's InternalIP. */
  address: 'all' | 'loopback' | 'overlay' | 'private' | 'multicast' | 'probe namespace' | 'default gateway'
  when:
    | 'always'
    | 'autonomy'
    | 'vxlan'
    | 'public'
    | 'ingress'
    | 'dashboard'
    | 'login'
    | 'publishing'
    | 'mdns'
    | 'services'
    | 'bgp'
    | 'mirrors'
    | 'shares'
    | 'storage'
    | 'guards'
    | 'rendezvous'
    | 'router'
  /** No socket is bound to the port: the kernel redirects its packets. */
  isRedirect?: true
  clients: string
  purpose: string
}

const tcp = ['TCP'] as const
const udp = ['UDP'] as const
const both = ['TCP', 'UDP'] as const

/** Every port that Skein opens. A cluster test compares this list with the sockets of a running node. */
// biome-ignore format: one line for each port
export const portCatalogue: readonly PortEntry[] = [
  { protocols: tcp, ports: [6443], address: 'loopback', when: 'always', clients: 'kubectl', purpose: 'The Kubernetes API. Use `--listen` or `--api-address` to reach it from other machines.' },
  { protocols: both, ports: [6444], address: 'all', when: 'always', clients: 'other nodes', purpose: 'Encrypted links between nodes: UDP, or WebSocket over TCP, on IPv4 and IPv6. Set with `--mesh-listen`.' },
  { protocols: udp, ports: [6448], address: 'all', when: 'always', clients: 'other nodes', purpose: 'Links through a port that the router has mapped. Only members and holders of a token get a response. It is the port of `--mesh-listen` plus four.' },
  { protocols: udp, ports: [8483], address: 'all', when: 'vxlan', clients: 'other nodes', purpose: 'VXLAN for pod traffic within one routed private network. Packets from other senders are dropped.' },
  { protocols: tcp, ports: [10250], address: 'overlay', when: 'always', isRedirect: true, clients: 'Prometheus, metrics-server', purpose: 'The kubelet port: [metrics and the list of pods](kubernetes-metrics.md#endpoints). Redirected to port 28450, unless another program listens on 10250.' },
  { protocols: tcp, ports: [10256], address: 'all', when: 'always', clients: 'external load balancers', purpose: '`/healthz` and `/livez` report whether the node can take traffic.' },
  { protocols: tcp, ports: [28443], address: 'overlay', when: 'always', clients: 'pods and the host', purpose: 'The API, behind the Service `kubernetes`. Also on loopback if IPv6 is the primary family.' },
  { protocols: tcp, ports: [28450], address: 'overlay', when: 'always', clients: 'pods and nodes', purpose: 'The socket behind port 10250. Use this number in a NetworkPolicy.' },
  { protocols: both, ports: [28453], address: 'overlay', when: 'always', clients: 'pods and the host', purpose: 'The cluster DNS, behind the Service `kube-dns`.' },
  { protocols: tcp, ports: [28460], address: 'probe namespace', when: 'always', clients: 'health checks of all nodes', purpose: 'The target of the [pod network health checks](../tasks/health.md#check-one-node). It is in the pod network, not on the host.' },
  { protocols: udp, ports: [49736], address: 'multicast', when: 'always', clients: 'nodes on the same LAN', purpose: 'Discovery of other nodes and [unlocking of neighbours](../tasks/encryption.md#encrypt-a-disk), by multicast to 239.255.83.107. Discovery over IPv6 uses ff12::536b.' },
  { protocols: udp, ports: [], label: 'chosen by the kernel', address: 'all', when: 'always', clients: 'other nodes', purpose: 'Links through punched holes, and tests of private networks for pod traffic. Between sites, the encrypted tunnel for pod traffic uses the port of the link. Behind NAT these ports are outbound only.' },
  { protocols: tcp, ports: [], label: 'chosen by the kernel', address: 'loopback', when: 'always', clients: 'the node itself', purpose: 'Two ports between the agent and containerd: one for loading images, and one for exec and attach streams. A site with a download limit has a third, for image pulls. Rewrites in `registries.yaml` open one more.' },
  { protocols: udp, ports: [6445, 6446, 6447], address: 'all', when: 'public', clients: 'nodes behind NAT', purpose: 'Rendezvous and relay. These are the three ports after the port of `--mesh-listen`.' },
  { protocols: tcp, ports: [80, 443], address: 'all', when: 'ingress', clients: 'your users', purpose: 'HTTP and HTTPS of the [ingress proxy](../tasks/ingress-and-tls.md). A Gateway can add listeners on ports from 1024.' },
  { protocols: tcp, ports: [6442], address: 'loopback', when: 'autonomy', clients: 'kubectl', purpose: 'The API of the context `site`, which [works in a cut-off site](../tasks/cut-line.md). It uses the addresses of `--listen`. Set with `--site-port`.' },
  { protocols: tcp, ports: [6480], address: 'loopback', when: 'dashboard', clients: 'browsers', purpose: 'The [web dashboard](../tasks/dashboard.md). Each port that you forward there opens one more free port. For [connected laptops](../tasks/users.md#administer-the-cluster-from-a-laptop), the dashboard uses a free port on loopback.' },
  { protocols: tcp, ports: [20000, 28000], label: 'one of 20000 to 28000', address: 'loopback', when: 'login', clients: 'kubectl', purpose: "The tunnel of a [login](remote-access.md#how-a-login-works) on a user's machine. Its dashboard uses one more free port." },
  { protocols: udp, ports: [5353], address: 'multicast', when: 'mdns', clients: 'devices on the same LAN', purpose: 'Responses for [`.local` names](../tasks/dns-and-publishing.md#publish-names-in-a-dns-server), by multicast to 224.0.0.251 and ff02::fb.' },
  { protocols: tcp, ports: [28473], address: 'overlay', when: 'publishing', clients: 'other nodes', purpose: 'Reverse tunnels of [published applications](../tasks/dns-and-publishing.md#publish-an-application-from-behind-nat). The node also opens the published ports.' },
  { protocols: tcp, ports: [], label: 'chosen by the kernel', address: 'overlay', when: 'publishing', clients: 'the node itself', purpose: "The node's ingress proxy passes connections for published host names to the agent through these ports." },
  { protocols: tcp, ports: [28500, 28899], label: '28500 to 28899', address: 'overlay', when: 'shares', clients: "the site's servers", purpose: 'NFS, one port for each [shared volume](replicated-volumes.md#shared-volumes). Packets from pods and other hosts are dropped. While a shared volume exists, no node forwards them to any port of this range.' },
  { protocols: tcp, ports: [28999], address: 'private', when: 'storage', clients: "the site's other servers", purpose: 'Encrypted copies of volumes, at the address in the [storage network](replicated-volumes.md#storage-network).' },
  { protocols: tcp, ports: [29000], address: 'private', when: 'mirrors', clients: "the site's other servers", purpose: 'Encrypted [mirrors](replicated-volumes.md#mirrors) of all volumes. Servers without private addresses use their public ones.' },
  { protocols: udp, ports: [28480], address: 'all', when: 'guards', clients: "the site's other servers", purpose: 'Authenticated heartbeats for [fencing](failover.md#fencing).' },
  { protocols: tcp, ports: [28479], address: 'private', when: 'bgp', clients: 'none', purpose: "BIRD's listening socket, at the source address of each [BGP](../tasks/load-balancers.md#announce-addresses-by-bgp) session. Nodes connect to the router's port 179, so a firewall may block this port." },
  { protocols: udp, ports: [3784, 4784], address: 'all', when: 'bgp', clients: 'routers', purpose: 'BFD, if a peer uses it. Port 4784 is for multihop peers.' },
  { protocols: both, ports: [30000, 32767], label: '30000 to 32767', address: 'all', when: 'services', isRedirect: true, clients: 'your users', purpose: 'NodePorts, and the health check ports of Services with `externalTrafficPolicy: Local`.' },
  { protocols: udp, ports: [49737, 49738, 49739, 49740], address: 'all', when: 'rendezvous', clients: 'all nodes', purpose: 'Rendezvous and relay for nodes behind NAT.' },
  { protocols: udp, ports: [49741], address: 'all', when: 'rendezvous', clients: 'the two servers', purpose: 'A [witness](../tasks/protect.md#set-up-a-witness). Only with `--witness`, or on a host that runs `skein witness`.' },
  { protocols: tcp, ports: [49738], address: 'all', when: 'rendezvous', clients: 'laptops', purpose: 'WebSocket relay for [laptops](../tasks/users.md#administer-the-cluster-from-a-laptop).' },
  { protocols: tcp, ports: [49737], address: 'all', when: 'rendezvous', clients: 'nodes that publish', purpose: 'Reverse tunnels of [published applications](../tasks/dns-and-publishing.md#publish-an-application-from-behind-nat). Only with `--allow-publish`.' },
  { protocols: udp, ports: [5351], address: 'default gateway', when: 'router', clients: 'nodes behind NAT', purpose: 'PCP and NAT-PMP.' },
  { protocols: udp, ports: [1900], address: 'default gateway', when: 'router', clients: 'nodes behind NAT', purpose: 'UPnP discovery (SSDP), by unicast. The response names a TCP port of the router for the requests.' },
]
