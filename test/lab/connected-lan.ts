/** Three dual-stack servers on one switch, with open connections from outside, from pods and from the hosts. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import type { Subprocess } from 'bun'
import type { Pod } from '../../api/schema/generated/types/core-v1.ts'
import type { Target } from './held-connections.ts'
import type { Host } from './host.ts'
import { addIpv6, familyFlags } from './ip-families.ts'
import { Lab, type ServerEquipment } from './lab.ts'
import { manifest } from './script-pod.ts'
import type { Server } from './server.ts'
import { until } from './until.ts'

const [podPort, hostPort, nodePort] = [8080, 8081, 30080]
const clusterIps = ['10.43.0.80', 'fd10:43::80']
const poolAddresses = ['192.168.1.240', '2001:db8:1::f0']
const lanAddresses = (index: number): string[] => [`192.168.1.${index + 2}`, `2001:db8:1::${index + 2}`]

const echoServer = `import os, selectors, socket
listener = socket.create_server(('', ${podPort}), family=socket.AF_INET6, dualstack_ipv6=True, backlog=999)
selector = selectors.DefaultSelector()
selector.register(listener, selectors.EVENT_READ)
greeting = b'HTTP/1.1 101 OK\\r\\nUpgrade: echo\\r\\nConnection: Upgrade\\r\\n\\r\\n@%s\\n' % os.environb[b'ECHO_NODE']
while True:
    for key, _ in selector.select():
        peer = key.fileobj
        if peer is listener:
            selector.register(listener.accept()[0], selectors.EVENT_READ)
            continue
        try:
            data = peer.recv(9999)
            peer.sendall(greeting if data.startswith(b'GET') else data)
        except OSError:
            data = b''
        if not data:
            selector.unregister(peer)
            peer.close()`

/** A firewall that drops by default, and has rules only for the ports that the manual lists. */
const hostFirewall = `table inet host {
  chain input { type filter hook input priority filter; policy drop;
    ct state established,related accept
    iif lo accept
    meta l4proto { icmp, ipv6-icmp } accept
    iifname "eth0" meta l4proto udp accept
    tcp dport { 6443, 6444 } accept
  }
  chain forward { type filter hook forward priority filter; policy drop; }
}`

/** A Deployment, because its pods are evicted as soon as their node counts as dead. */
function workload(marker: string): object[] {
  const [metadata, labels] = [{ name: 'echo' }, { app: 'echo' }]
  const container = {
    name: 'main',
    image: 'skein.local/python:1',
    command: ['python3', '-c', echoServer, marker],
    env: [{ name: 'ECHO_NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
    ports: [{ containerPort: podPort, hostPort }],
    startupProbe: { tcpSocket: { port: podPort }, failureThreshold: 30 },
  }
  const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 0, containers: [container] } }
  const ports = [{ port: podPort, nodePort }]
  const networking = { apiVersion: 'networking.k8s.io/v1', metadata }
  const sources = ['192.168.1.0/24', '10.44.0.0/16', '::/0'].map((cidr) => ({ ipBlock: { cidr } }))
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas: 3, selector: { matchLabels: labels }, template },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { ...metadata, annotations: { 'metallb.io/loadBalancerIPs': poolAddresses.join() } },
      spec: {
        type: 'LoadBalancer',
        selector: labels,
        ports,
        ipFamilyPolicy: 'RequireDualStack',
        clusterIP: clusterIps[0],
        clusterIPs: clusterIps,
      },
    },
    {
      ...networking,
      kind: 'Ingress',
      spec: { defaultBackend: { service: { name: 'echo', port: { number: podPort } } } },
    },
    {
      ...networking,
      kind: 'NetworkPolicy',
      spec: {
        podSelector: {},
        ingress: [{ from: [...sources, { podSelector: {} }] }],
        egress: [{ to: [{ podSelector: {} }] }],
      },
    },
  ]
}

/** The process of a node's pod. */
function echoPid(marker: string, node: string): string {
  const has = (pid: string, file: string, text: string): boolean => {
    try {
      return readFileSync(`/proc/${pid}/${file}`, 'latin1').split('\0').includes(text)
    } catch {
      // It is no process, or has exited.
      return false
    }
  }
  return readdirSync('/proc').find((pid) => has(pid, 'cmdline', marker) && has(pid, 'environ', `ECHO_NODE=${node}`))!
}

/** `carrier`: the switch's port is down. `device`: the server's own device is down. `silent`: frames are dropped. */
export type LinkLoss = 'carrier' | 'device' | 'silent'

export class ConnectedLan {
  readonly servers: Server[] = []
  readonly #clients: {
    process: Subprocess<'pipe', 'pipe'>
    lines: AsyncIterator<string>
  }[] = []

  private constructor(
    readonly lab: Lab,
    readonly router: Host,
  ) {}

  static async open(name: string): Promise<ConnectedLan> {
    const lab = await Lab.forTest(name)
    const { router } = await (await lab.segment()).network('lan', 1, 'plain')
    await addIpv6(router, '2001:db8:1::1', 'lan')
    return new ConnectedLan(lab, router)
  }

  /** @param prepare runs before the pods are created */
  async start(
    { flags = [], ...more }: ServerEquipment = {},
    prepare?: (admin: Server) => Promise<unknown>,
  ): Promise<void> {
    const equipment = { flags: ['--dht', 'none', ...flags], images: ['python'], ...more }
    for (const index of [0, 1, 2]) {
      const server = await this.lab.networkServer(`s${index + 1}`, this.router, 1, index + 2, equipment)
      this.servers.push(server)
      await server.host.output(['sysctl', '-qw', 'net.ipv6.conf.eth0.keep_addr_on_down=1'])
      await addIpv6(server.host, lanAddresses(index)[1]!)
      await server.host.output(['nft', '-f', '-'], { stdin: hostFirewall })
    }
    const [admin, ...others] = this.servers as [Server, ...Server[]]
    await admin.up(familyFlags.dual)
    const token = await admin.token('--uses', '2')
    await Promise.all(others.map((server) => server.up(['--join', token])))
    await until('three nodes vote', async () => (await admin.status())?.quorum?.voters.length === 3)
    await admin.ask('pool', 'add', 'lan', '192.168.1.224/27', '2001:db8:1::e0/123')
    await prepare?.(admin)
    await admin.kubectl(['apply', '-f', '-'], { stdin: manifest(...workload(admin.directory)) })
    await admin.kubectl(['rollout', 'status', 'deployment/echo', '--timeout=150s'])
    this.#connect(JSON.parse(await admin.kubectl(['get', 'pods', '-o', 'json'])).items)
    await this.#reports()
  }

  /** Waits until every connection has echoed or is closed, and returns the closed ones. */
  closed(): Promise<string[]> {
    for (const { process } of this.#clients) process.stdin.write('\n')
    return this.#reports()
  }

  async loseLinks(servers: readonly Server[], loss: LinkLoss, durationMs: number): Promise<void> {
    const setAll = (isUp: boolean) => Promise.all(servers.map((server) => this.#setLink(server, loss, isUp)))
    await setAll(false)
    await Bun.sleep(durationMs)
    await setAll(true)
  }

  async close(): Promise<void> {
    for (const { process } of this.#clients) process.kill('SIGKILL')
    await Promise.all(this.#clients.map(({ process }) => process.exited))
    await this.lab.close()
  }

  async #setLink(server: Server, loss: LinkLoss, isUp: boolean): Promise<void> {
    const [port, state] = [`host${this.servers.indexOf(server) + 2}`, isUp ? 'up' : 'down']
    if (loss === 'carrier') await this.router.output(['ip', 'link', 'set', port, state])
    else if (loss === 'silent')
      await this.router.output(['ip', 'link', 'set', port, ...(isUp ? ['master', 'lan'] : ['nomaster'])])
    else {
      const route = isUp ? 'route replace default via 192.168.1.1\n' : ''
      await server.host.output(['ip', '-batch', '-'], { stdin: `link set eth0 ${state}\n${route}` })
    }
  }

  #connect(pods: Pod[]): void {
    const nodes = this.servers.map(({ name }) => name)
    const toEachPod = (host: string, port: number) => nodes.map((node) => ({ host, port, node }))
    const atNodes = nodes.flatMap((node, index) =>
      lanAddresses(index).flatMap((host) => [
        ...toEachPod(host, nodePort),
        ...toEachPod(host, 80),
        { host, port: hostPort, node },
      ]),
    )
    const inCluster = [
      ...clusterIps.flatMap((host) => toEachPod(host, podPort)),
      ...pods.flatMap(({ spec, status }) =>
        status!.podIPs!.map(({ ip }) => ({ host: ip!, port: podPort, node: spec!.nodeName! })),
      ),
    ]
    this.#startClient('outside', this.router.command([]), [
      ...atNodes,
      ...poolAddresses.flatMap((host) => toEachPod(host, podPort)),
    ])
    for (const { name, host } of this.servers) {
      const pid = echoPid(this.servers[0]!.directory, name)
      this.#startClient(`the pod of ${name}`, ['nsenter', `--net=/proc/${pid}/ns/net`], inCluster)
      this.#startClient(name, host.command([]), inCluster)
    }
  }

  #startClient(from: string, enter: string[], targets: Omit<Target, 'name'>[]): void {
    const named = targets.map((to) => ({ ...to, name: `${from} by ${to.host} ${to.port} to ${to.node}` }))
    const program = [process.execPath, join(import.meta.dir, 'held-connections.ts'), JSON.stringify(named)]
    const client = Bun.spawn([...enter, ...program], { stdin: 'pipe', stdout: 'pipe', stderr: 'inherit' })
    this.#clients.push({
      process: client,
      lines: createInterface({ input: Readable.fromWeb(client.stdout) })[Symbol.asyncIterator](),
    })
  }

  async #reports(): Promise<string[]> {
    const reports = this.#clients.map(async ({ lines }): Promise<string[]> => {
      const { value, done } = await lines.next()
      if (done) throw new Error('a client has exited')
      return JSON.parse(value)
    })
    return (await Promise.all(reports)).flat()
  }
}
