import { join } from 'node:path'
import type { SessionList } from '../../../agent/feature/network/bgp/rpc.ts'
import { processesOf } from '../../../agent/payload/processes.ts'
import type { ServiceSpec } from '../../../api/schema/generated/types/core-v1.ts'
import type { Host } from '../host.ts'
import type { Lab, ServerEquipment } from '../lab.ts'
import type { Server } from '../server.ts'
import { tellingService } from '../telling-pods.ts'
import { until, untilEqual } from '../until.ts'
import { nextHops, nodeAsn, type RouterOptions, routerAsn, routerPassword } from './routers.ts'

export const routerAddress = '192.168.7.1'
export const clientAddress = '51.10.0.99'
/** Only the first is harmless. The others cover the default route, pods, Services and the nodes. */
const offers = ['10.200.0.0/24', '0.0.0.0/0', '10.0.0.0/8', '10.42.1.0/25', '10.43.0.10/32', '192.168.7.8/29']

export const balanced = (name: string, app: string, address: string, spec: ServiceSpec = {}): object =>
  tellingService(name, app, { type: 'LoadBalancer', ...spec }, { 'metallb.io/loadBalancerIPs': address })

export const birdPids = ({ dataDirectory }: Server): Promise<number[]> =>
  processesOf(join(dataDirectory, 'network/bgp'))

/** Servers from 192.168.7.11 and fd07::11 on, behind a router without NAT, and a client on its other side. */
export class RoutedSite {
  private constructor(
    readonly gateway: Host,
    readonly client: Host,
    readonly servers: Server[],
  ) {}

  static async create(
    lab: Lab,
    count: number,
    { flags = [], images = ['busybox'] }: ServerEquipment = {},
  ): Promise<RoutedSite> {
    const segment = await lab.segment()
    const { router } = await segment.network('shop', 7, 'plain')
    const { host: client } = await segment.publicHost('client', 99)
    const ip = (host: Host, ...lines: string[]) =>
      host.output(['ip', '-batch', '-'], { stdin: `${lines.join('\n')}\n` })
    await router.output(['nft', 'delete', 'table', 'ip', 'router'])
    await router.output(['sysctl', '-qw', 'net.ipv4.fib_multipath_hash_policy=1', 'net.ipv6.conf.all.forwarding=1'])
    await ip(
      router,
      'link set lan address 02:00:00:00:07:01',
      'addr add fd07::1/64 dev lan nodad',
      'addr add fd51::7/64 dev wan nodad',
    )
    await ip(
      client,
      'route replace default via 51.10.0.7',
      'addr add fd51::99/64 dev wan nodad',
      'route add default via fd51::7',
    )
    const servers: Server[] = []
    for (let number = 1; number <= count; number++) {
      const server = await lab.networkServer(`s${number}`, router, 7, 10 + number, {
        flags: ['--dht', 'none', ...flags],
        images,
      })
      await ip(server.host, `addr add fd07::1${number}/64 dev eth0 nodad`, 'route add default via fd07::1')
      servers.push(server)
    }
    return new RoutedSite(router, client, servers)
  }

  get first(): Server {
    return this.servers[0]!
  }

  routerOptions(hasBfd: boolean): RouterOptions {
    const neighbours = this.servers.flatMap((_, index) => [`192.168.7.1${index + 1}`, `fd07::1${index + 1}`])
    return {
      host: this.gateway,
      directory: join(this.first.directory, 'router'),
      payload: join(this.first.dataDirectory, 'payload/current'),
      neighbours,
      offers,
      hasBfd,
    }
  }

  async addPeer(address: string, ...flags: string[]): Promise<void> {
    const file = join(this.first.directory, 'password')
    await Bun.write(file, `${routerPassword}\n`)
    await this.first.ask(
      'bgp',
      'add',
      'router',
      address,
      `--asn=${nodeAsn}`,
      `--peer-asn=${routerAsn}`,
      '--password-file',
      file,
      ...flags,
    )
  }

  patchPeer(spec: object): Promise<string> {
    return this.first.kubectl([
      '-n',
      'metallb-system',
      'patch',
      'bgppeer',
      'router',
      '--type=merge',
      '-p',
      JSON.stringify({ spec }),
    ])
  }

  async sessions(): Promise<SessionList['sessions']> {
    return JSON.parse(await this.first.ask('bgp', 'list', '--output', 'json')).sessions
  }

  /** Waits until the peer's conditions contain this text. */
  peerSays(text: string): Promise<void> {
    const read = async () => {
      const messages = await this.first.kubectl([
        '-n',
        'metallb-system',
        'get',
        'bgppeer',
        'router',
        '-o',
        'jsonpath={.status.conditions[*].message}',
      ])
      return messages.includes(text) ? text : messages
    }
    return untilEqual("the peer's status", read, text)
  }

  /** Waits until the router forwards a prefix to the servers with these numbers. */
  routes(prefix: string, ...numbers: number[]): Promise<void> {
    return untilEqual(
      prefix,
      () => nextHops(this.gateway, prefix),
      numbers.map((number) => `192.168.7.1${number}`),
    )
  }

  async get(place: string): Promise<string> {
    return (await this.client.run(['curl', '-sm2', '--noproxy', '*', `http://${place}/`])).stdout.trim()
  }

  answers(place: string): Promise<void> {
    return until(`${place} answers`, async () => (await this.get(place)) !== '')
  }
}
