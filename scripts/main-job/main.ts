/** The quick start after the build: the main job on this machine, each server a network namespace of its own. */

import { parseArgs } from 'node:util'
import { Lab } from '../../test/lab/lab.ts'
import { MainJob, mainJob } from '../../test/lab/main-job.ts'
import { playSellingScene } from '../../test/lab/sites/selling-scene.ts'
import { Shop, smallShop } from '../../test/lab/sites/shop.ts'
import { Till, tillImages } from '../../test/lab/sites/till.ts'

const name = 'quickstart'
const shopName = 'quickshop'
const { values } = parseArgs({ options: { stop: { type: 'boolean', default: false } } })

await Lab.removeLeft(shopName)
if (values.stop) {
  await Lab.removeLeft(name)
  console.log("removed the quick start's containers, networks and files")
} else {
  await show()
}
// The agents are children of ours that stay.
process.exit(0)

async function show(): Promise<void> {
  await Lab.removeLeft(name)
  const job = new MainJob(await Lab.open(name))
  const begin = performance.now()
  const seconds = () => `${((performance.now() - begin) / 1000).toFixed(1).padStart(5)} s`
  console.log(
    `${seconds()}  create a rendezvous host, server 1 with a public address, servers 2 and 3 each behind a NAT`,
  )
  await job.openHosts()
  // The second cluster mostly waits.
  const shopSteps = playShop()
  for (const step of mainJob) {
    console.log(`${seconds()}  ${step.title}`)
    printOutput(await step.run(job))
  }
  await job.close()
  console.log(
    `${seconds()}  meanwhile, in a second cluster: head office (n1), and a shop with two servers behind a NAT`,
  )
  for (const [title, output] of await shopSteps) {
    console.log(`         ${title}`)
    printOutput(output)
  }
  console.log(`${seconds()}  the second cluster was removed`)
  console.log(`${seconds()}  done; the first cluster keeps running. To list the pods on each server:\n`)
  for (const server of job.servers) {
    const inside = `nsenter --net=/run/netns/${server.host.name}`
    console.log(`  export KUBECONFIG=${server.kubeconfig}; ${inside} kubectl get pods -A -o wide`)
  }
  console.log('\nTo stop and remove the cluster: scripts/quickstart --stop')
}

/** Runs in a second cluster, which is removed afterwards. Returns each step's title and output. */
async function playShop(): Promise<[string, string][]> {
  const steps: [string, string][] = []
  const shop = await Shop.open(await Lab.open(shopName), { ...smallShop, images: tillImages })
  try {
    await shop.start()
    const till = new Till(shop)
    await till.install()
    await shop.useRouter()
    await playSellingScene(till, { report: (...step) => steps.push(step) })
    return steps
  } finally {
    await shop.close()
  }
}

function printOutput(text: string): void {
  console.log(text.trimEnd().replace(/^/gm, '           | '))
}
