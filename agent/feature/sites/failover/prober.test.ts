import { expect, test } from 'bun:test'
import { untilEqual } from '../../../../test/lab/until.ts'
import { join, Namespace } from '../../../network/test/namespace.ts'
import { Prober } from './prober.ts'

test.each([
  ['IPv4', '192.168.7.', '/24', '192.168.7.1', '192.168.8.3'],
  ['IPv6', 'fd07::', '/64 nodad', 'fe80::1', 'fd08::3'],
])(
  '%s: a kernel responds, the gateway is a witness, and another subnet has none',
  async (_, net, suffix, gateway, far) => {
    const [own, other] = [new Namespace('prober'), new Namespace('probed')]
    const prober = own.enter(() => new Prober())
    try {
      join([own, 'eth0', `${net}2${suffix}`], [other, 'eth0', `${net}3${suffix}`])
      other.sh(`ip addr add ${gateway}${suffix} dev eth0`)
      own.sh(`ip route add default via ${gateway} dev eth0`)
      const round = async () => {
        const results = prober.collect()
        own.enter(() => prober.ask(new Map(Object.entries({ alive: `${net}3`, dead: `${net}4`, far })), []))
        return results
      }
      await untilEqual(
        'the responses arrive',
        round,
        [
          { name: 'alive', hasResponded: true, hasWitness: true },
          { name: 'dead', hasResponded: false, hasWitness: true },
          { name: 'far', hasResponded: false, hasWitness: false },
        ],
        10_000,
      )
      other.sh('ip link set eth0 down')
      await round()
      expect((await round()).filter(({ hasWitness }) => hasWitness)).toEqual([])
    } finally {
      prober.close()
      own.remove()
      other.remove()
    }
  },
  30_000,
)
