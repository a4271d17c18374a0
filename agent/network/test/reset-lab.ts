import { silentLogger } from '../../../mesh/logger/logger.ts'
import type { Family } from '../address/address.ts'
import { packedNft } from '../nftables/nft-program.ts'
import { ServiceRules } from '../services/service-rules.ts'
import { join, Namespace } from './namespace.ts'
import { testPayload } from './test-payload.ts'

const plans = {
  IPv4: {
    ranges: { podCidr: '10.42.1.0/24', clusterCidrs: ['10.42.0.0/16'], serviceCidr: '10.43.0.0/16' },
    networks: { pod: '10.42.1.', far: '10.42.2.', outside: '192.168.9.', home: '192.168.8.' },
    prefix: '/24',
    service: '10.43.0.10',
  },
  IPv6: {
    ranges: { podCidr: 'fd42:0:0:1::/64', clusterCidrs: ['fd42::/48'], serviceCidr: 'fd43::/112' },
    networks: { pod: 'fd42:0:0:1::', far: 'fd42:0:0:2::', outside: 'fd09::', home: 'fd08::' },
    prefix: '/64 nodad',
    service: 'fd43::10',
  },
}

/**
 * A node with real Service rules, its pod, a pod of another node (`far`), a host outside, and a host (`home`) behind that
 * host's NAT. The Service leads from port 80 to port 8080 of `far`.
 */
export class ResetLab {
  readonly node: Namespace
  readonly pod: Namespace
  readonly far: Namespace
  readonly outside: Namespace
  readonly home: Namespace
  readonly addresses: Record<'pod' | 'far' | 'service', string>
  rules!: ServiceRules

  private constructor(family: Family) {
    const { networks, prefix, service, ranges } = plans[family]
    const create = (name: string) => {
      const host = new Namespace(`${name}-${family}`)
      host.sh('sysctl -qw net.ipv6.conf.default.accept_dad=0 net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1')
      return host
    }
    const attach = (router: Namespace, link: string, name: keyof typeof networks) => {
      const host = create(name)
      join([router, link, `${networks[name]}1${prefix}`], [host, 'eth0', `${networks[name]}2${prefix}`])
      host.sh(`ip route add default via ${networks[name]}1`)
      return host
    }
    this.node = create('node')
    this.pod = attach(this.node, 'vetha', 'pod')
    this.far = attach(this.node, 'eth1', 'far')
    this.outside = attach(this.node, 'eth0', 'outside')
    this.home = attach(this.outside, 'lan', 'home')
    this.node.sh(`ip route add default via ${networks.outside}2`)
    // As with the CNI plugin, only the addresses of pods have a route.
    this.node.sh(`ip route del ${ranges.podCidr} dev vetha; ip route add ${networks.pod}2 dev vetha`)
    this.outside.sh(
      'nft "table inet t { chain c { type nat hook postrouting priority 100; oifname eth0 masquerade; }; }"',
    )
    this.addresses = { pod: `${networks.pod}2`, far: `${networks.far}2`, service }
  }

  static async open(family: Family): Promise<ResetLab> {
    const nft = packedNft(await testPayload())
    const lab = new ResetLab(family)
    const facts = { nodeName: 'one', family, ...plans[family].ranges, ownServiceAddresses: [] }
    const log = { ...silentLogger, error: console.error }
    lab.rules = await lab.node.enter(() => ServiceRules.open({ facts, instance: 'test', nft, log }))
    const { far, service } = lab.addresses
    lab.rules.setSenders({
      links: [Number.parseInt(lab.node.sh('ip -o link show eth1'), 10)],
      sources: [far],
      overlays: [],
    })
    const endpoints = [{ address: far, port: 8080, isLocal: false }]
    lab.rules.set('default/web', [{ address: service, protocol: 'tcp', port: 80, endpoints, scope: 'cluster' }])
    await lab.rules.apply()
    return lab
  }

  /** Makes `far` drop all TCP packets, as a server without power does. Returns the function that ends this. */
  silenceFar(): () => void {
    const drop = (hook: string) => `chain ${hook} { type filter hook ${hook} priority 0; meta l4proto tcp drop; };`
    this.far.sh(`nft "table inet off { ${drop('input')} ${drop('output')} }"`)
    return () => this.far.sh('nft delete table inet off')
  }

  async close(): Promise<void> {
    await this.rules.stop()
    for (const host of [this.node, this.pod, this.far, this.outside, this.home]) host.remove()
  }
}
