import { afterAll, beforeAll, expect, test } from 'bun:test'
import { introduce, LinkCase, linkedBy, nowhere, transfer } from '../lab/link-case.ts'

let links: LinkCase
let bootstrap: string[]

beforeAll(async () => {
  links = await LinkCase.open()
  bootstrap = [await links.rendezvous()]
})
afterAll(() => links.close())

test.concurrent.each([
  ['plain', 'udp', 10],
  ['random', 'relayed', 20],
] as const)(
  'an idle link between %s NATs that forget a mapping after 30 s keeps its %s path',
  async (kind, way, firstSite) => {
    const start = async (number: number) => {
      const { host, router } = await links.lab.site(`s${number}`, number, kind)
      await links.lab.expireUdpMappings(router, 30)
      return links.peer(host, { bootstrap })
    }
    const [a, b] = [await start(firstSite), await start(firstSite + 1)]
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
  },
  300_000,
)
