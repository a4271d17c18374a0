/** The quick start after the build: the main job on this machine, each server a network namespace of its own. */

import { parseArgs } from 'node:util'
import { Lab } from '../../test/lab/lab.ts'
import { MainJob, mainJob, mainJobOutage } from '../../test/lab/main-job.ts'
import { playAutonomyScene } from '../../test/lab/sites/autonomy-scene.ts'
import { Shop } from '../../test/lab/sites/shop.ts'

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
  let starting: Promise<Shop> | undefined
  for (const step of mainJob) {
    // This step mostly waits, and so does the start of the second cluster.
    if (step === mainJobOutage[1]) starting = startShop()
    console.log(`${seconds()}  ${step.title}`)
    printOutput(await step.run(job))
  }
  await job.close()
  await showAutonomy(starting!, seconds)
  console.log(`${seconds()}  done; the first cluster keeps running. To list the pods on each server:\n`)
  for (const server of job.servers) {
    const inside = `nsenter --net=/run/netns/${server.host.name}`
    console.log(`  export KUBECONFIG=${server.kubeconfig}; ${inside} kubectl get pods -A -o wide`)
  }
  console.log('\nTo stop and remove the cluster: scripts/quickstart --stop')
}

async function startShop(): Promise<Shop> {
  const shop = await Shop.open(await Lab.open(shopName))
  try {
    await shop.start()
    return shop
  } catch (error) {
    await shop.close()
    throw error
  }
}

/** Runs in a second cluster, which is removed afterwards. */
async function showAutonomy(starting: Promise<Shop>, seconds: () => string): Promise<void> {
  console.log(
    `${seconds()}  a second cluster has started meanwhile: head office and a shop, each with two servers behind a NAT`,
  )
  const shop = await starting
  try {
    await playAutonomyScene(shop, {
      report(step, output) {
        console.log(`${seconds()}  ${step}`)
        printOutput(output)
      },
    })
    console.log(`${seconds()}  no other container was restarted; remove the second cluster`)
  } finally {
    await shop.close()
  }
}

function printOutput(text: string): void {
  console.log(text.trimEnd().replace(/^/gm, '           | '))
}
