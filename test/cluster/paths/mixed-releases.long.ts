import { test } from 'bun:test'
import { InternetCluster, linkOf } from '../../lab/internet-cluster.ts'
import { FamilyPods } from '../../lab/ip-families.ts'
import { releaseExecutable } from '../../lab/other-release.ts'
import { untilEqual } from '../../lab/until.ts'

const executable = await releaseExecutable()

test.each([
  ['without IPv6', false],
  ['with IPv6', true],
])(
  'a cluster behind NATs %s, mixed with the last release, keeps its links and pod traffic',
  async (_, hasIpv6) => {
    await using cluster = await InternetCluster.open('mixed')
    const { server: old } = await cluster.add('plain', { hasIpv6, executable })
    const { server: plain } = await cluster.add('plain', { hasIpv6 })
    const { server: changing } = await cluster.add('port-changing', { hasIpv6 })
    await cluster.form()
    const pods = await FamilyPods.deploy(old, 'web')
    const pairs = cluster.servers.flatMap((from) =>
      cluster.servers.flatMap((to) => (to === from ? [] : [{ from, to }])),
    )

    async function untilConnected(when: string): Promise<void> {
      for (const { from, to } of pairs) {
        const way = async () => (await linkOf(from, to))?.way
        await untilEqual(`${when}, the link from ${from.name} to ${to.name}`, way, 'udp')
        await pods.untilReaches(from, to, 'IPv4')
      }
    }

    await untilConnected('at first')
    for (const [server, signal] of [
      [old, 'SIGTERM'],
      [plain, 'SIGTERM'],
      [old, 'SIGKILL'],
      [changing, 'SIGKILL'],
    ] as const) {
      await server.end(signal)
      await server.up(cluster.dhtFlags)
      await untilConnected(`after ${signal} to ${server.name}`)
    }
  },
  900_000,
)
