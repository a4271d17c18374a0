import assert from 'node:assert/strict'
import { webDeployment } from '../lab/sites/shop.ts'
import { containerFingerprint, openBranch, type SceneContext, untilConnected, untilServing } from './scene.ts'
import { countFailures, describeFailures, expose } from './service-requests.ts'

/** The server with a Service's only pod loses power. The pod moves each time, so two rounds cover both servers in each case. */
export async function playPowerCuts(context: SceneContext): Promise<string> {
  const { shop, print } = context
  await shop.create(webDeployment('till', 1, 'shop'))
  const url = await expose(shop, 'till')
  await untilServing(shop, shop.office, 1)
  const figures: string[] = []
  for (const line of ['up', 'down', 'cut at once']) {
    const seconds: number[] = []
    for (let round = 0; round < 2; round++) {
      const { nodeName } = (await shop.pods(shop.office))[0]!.spec!
      const victim = shop.servers.find(({ name }) => name === nodeName)!
      const survivor = shop.servers.find((server) => server !== victim)!
      if (line === 'down') await openBranch(shop)
      const [failures] = await countFailures(context, [survivor], url, async () => {
        await Promise.all([shop.powerOff(victim), line === 'cut at once' && shop.cutLine()])
        await shop.until('the replacement responds', async () => {
          return (await survivor.host.run(['curl', '-sfm1', '--noproxy', '*', url])).exitCode === 0
        })
      })
      const role = victim === shop.servers[0] ? 'first' : 'second'
      print(`line ${line}, the ${role} server (${victim.name}) loses power: ${describeFailures(failures!)}`)
      seconds.push(failures!.lastSeconds)

      const before = await containerFingerprint([survivor])
      if (line !== 'up') await shop.restoreLine()
      await shop.powerOn(victim)
      await untilConnected(shop)
      await untilServing(shop, shop.office, 1)
      assert.deepEqual(await containerFingerprint([survivor]), before, 'the replacement was restarted')
    }
    figures.push(`line ${line} ${seconds.join(' and ')} s`)
  }
  return figures.join(', ')
}
