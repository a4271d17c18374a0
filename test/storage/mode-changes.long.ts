/** DRBD is installed on two real hosts, lost in a kernel update, and installed again, while the shop sells. */
import { afterAll, expect, test } from 'bun:test'
import type { VolumeSummary } from '../../agent/feature/data/volumes/shared/summary.ts'
import { removeModule } from '../lab/faults/server.ts'
import { LanTill } from '../lab/sites/lan-till.ts'
import { untilSellsWithoutLoss, whileSelling } from './mirrored-sales.ts'

let till: LanTill
afterAll(() => till?.close(), 120_000)

async function untilShown(what: string, holds: (volume: VolumeSummary) => boolean): Promise<VolumeSummary> {
  let volume!: VolumeSummary
  await till.shop.until(what, async () => {
    await Bun.sleep(2000)
    volume = JSON.parse(await till.shop.office.ask('volumes', 'show', 'retail/data-db-0', '-o', 'json'))
    return holds(volume)
  })
  await untilSellsWithoutLoss(till)
  console.log(`${Math.round(performance.now() / 1000)} s: ${what}`)
  return volume
}

const isCopied = ({ mode, epoch, places = [] }: VolumeSummary): boolean =>
  mode === 'copied' && places.some(({ kind, version }) => kind === 'copy' && version?.epoch === epoch)
const isMirrored = ({ mode, copies }: VolumeSummary): boolean => mode === 'mirrored' && copies[0]?.state === 'current'
const deletePod = (): Promise<string> =>
  till.shop.office.kubectl(['delete', 'pod', 'db-0', '-n', 'retail', '--wait=false'])

test('a protected database follows DRBD, and loses no order', async () => {
  till = await LanTill.open('mode-changes')
  const { servers, shop } = till
  await Promise.all(servers.map((server) => server.boot()))
  const installs = await Promise.all(servers.map((server) => removeModule(server, 'drbd')))
  await till.install()
  await whileSelling(till, async () => {
    expect((await untilShown('it is copied', isCopied)).notMirrored).toContain('cannot use DRBD')

    await Promise.all(installs.map((install) => install()))
    await untilShown('it waits for a restart', ({ notMirrored = '' }) => notMirrored.includes('next stop'))
    console.log(
      await shop.office.skein(['protect', 'retail', '--yes', '--kubeconfig', shop.office.kubeconfig], {
        timeoutMs: 600_000,
      }),
    )
    await untilShown('skein protect has made it a mirror', isMirrored)

    await Promise.all(servers.map((server) => removeModule(server, 'drbd')))
    await Promise.all(servers.map((server) => server.powerOff()))
    await Promise.all(servers.map((server) => server.start()))
    const plain = await untilShown('it is copied after a boot without DRBD', isCopied)
    expect(plain.diverged).toEqual([])

    const at = servers.findIndex(({ name }) => name === plain.primary)
    const [first, second] = [servers[at]!, servers[1 - at]!]
    await installs[at]!()
    await deletePod()
    await shop.until('the primary has DRBD without a peer', async () =>
      Boolean(await first.machine.output('grep StandAlone.*Primary /proc/drbd')),
    )
    await untilShown('it is copied from DRBD', isCopied)
    await shop.office.kubectl(['cordon', first.name])
    await deletePod()
    await untilShown('it has moved to the copy', (volume) => volume.primary === second.name && isCopied(volume))
    await shop.office.kubectl(['uncordon', first.name])

    await installs[1 - at]!()
    await deletePod()
    await untilShown('it is a mirror again', isMirrored)
    for (const { machine } of servers)
      await shop.until(
        'one image is left',
        async () => (await machine.output('ls /var/lib/skein/worker/storage/.images/*/image | wc -l')) === '1',
      )

    await shop.untilPaired('cluster')
    await second.powerOff()
  })
}, 2400_000)
