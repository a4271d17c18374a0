import { expect, test } from 'bun:test'
import { introduce, LinkCase, linkedBy, nowhere, transfer } from '../lab/link-case.ts'

test.each([
  ['plain', 'udp'],
  ['random', 'relayed'],
] as const)(
  'an idle link between %s NATs that forget a mapping after 30 s keeps its %s path',
  async (kind, way) => {
    const links = await LinkCase.open()
    try {
      const bootstrap = [await links.rendezvous()]
      const start = async (name: string, number: number) => {
        const { host, router } = await links.lab.site(name, number, kind)
        await links.lab.expireUdpMappings(router, 30)
        return links.peer(host, { bootstrap })
      }
      const [a, b] = [await start('a', 11), await start('b', 12)]
      introduce([
        [a, nowhere],
        [b, nowhere],
      ])
      await linkedBy(way, a, b)
      await Bun.sleep(10_000)
      const changes = () => [...a.facts, ...b.facts].filter((fact) => fact.kind === 'link')
      const before = changes()
      // Three beacons.
      await Bun.sleep(80_000)
      await transfer(b, a, 32 * 1024)
      expect(changes()).toEqual(before)
    } finally {
      await links.close()
    }
  },
  300_000,
)
