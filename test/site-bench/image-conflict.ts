import assert from 'node:assert/strict'
import type { Server } from '../lab/server.ts'
import { isServing, webDeployment } from '../lab/sites/shop.ts'
import { conflictNames, openBranch, type SceneContext, secondsSince, untilConnected, untilServing } from './scene.ts'

const images = { main: 'skein.local/nginx:1', site: 'skein.local/nginx:2' }

/** Both sides change a Deployment's image during a cut. Main's image is in force until one command selects the site's. */
export async function playImageConflict({ shop, print }: SceneContext): Promise<string> {
  const { office } = shop
  const local = shop.servers[0]!
  const untilRunning = (server: Server, image: string, count: number) =>
    shop.until(`${server.name} sees ${count} ready pods with ${image}`, async () => {
      const pods = await shop.pods(server)
      return pods.filter((pod) => isServing(pod) && pod.spec!.containers[0]!.image === image).length >= count
    })
  await shop.create(webDeployment('web', 4))
  await untilServing(shop, local, 4)
  await openBranch(shop)
  // Main has not judged the shop to be cut off yet, so it still binds pods there.
  await shop.kubectl(local, 'set', 'image', 'deployment/web', `main=${images.site}`)
  await shop.kubectl(office, 'set', 'image', 'deployment/web', `main=${images.main}`)
  await untilRunning(local, images.site, 2)
  await untilRunning(office, images.main, 2)
  print('each side has rolled out its own image')

  await shop.restoreLine()
  await untilConnected(shop)
  await untilRunning(office, images.main, 4)
  const names = await conflictNames(shop)
  assert.equal(names.length, 1)
  const resolveMs = Date.now()
  print((await office.ask('resolve', names[0]!, '--keep', 'site')).trim())
  await untilRunning(office, images.site, 4)
  await untilServing(shop, office, 4)
  assert.deepEqual(await conflictNames(shop), [])
  return `1 Conflict, rolled out ${secondsSince(resolveMs)} s after its resolution`
}
