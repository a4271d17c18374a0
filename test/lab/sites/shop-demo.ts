/** The scene of scripts/quickstart, which test/cluster/protected-shop.test.ts also plays. */
import { link, rm } from 'node:fs/promises'
import type { Server } from '../server.ts'
import type { DemoTill } from './demo-till.ts'
import { playSellingScene, type Report, type Sales } from './selling-scene.ts'
import { type Shop, smallShop } from './shop.ts'
import type { SiteClusterOptions } from './site-cluster.ts'
import { tillImages } from './till.ts'

export const demoShop: Partial<SiteClusterOptions> = { ...smallShop, images: tillImages }

const settings = `skein node voters 1: only head office votes in the cluster's Raft group
namespace retail is protected in the shop, so its volume is mirrored to the second server and fails over
skein witness set: a small machine on the shop's network is the third vote for its two servers
the till keeps one connection to the database and sets no timeout; it runs on the other server
the image is already on every server, and the volume's mirror is current`

async function joinFromPackedExecutable(shop: Shop, report: Report): Promise<void> {
  const { office, cluster } = shop
  const [first, second] = shop.servers as [Server, Server]
  report('start n1 at head office, with a public address')
  await office.up()
  await office.ask('node', 'voters', '1')
  report('skein pack creates an executable that joins; start it on n2 and n3, in a shop behind NAT')
  for (const { executable } of shop.servers) await rm(executable)
  await office.pack([first])
  await link(first.executable, second.executable)
  await Promise.all(shop.servers.map((server) => server.up()))
  const nodes = cluster.servers.map(({ name }) => `node/${name}`)
  for (const server of cluster.servers) {
    await server.kubectl(['wait', '--for=condition=Ready', '--timeout=150s', ...nodes])
  }
  const table = await second.kubectl(['get', 'nodes', '--label-columns=skein.local/site'])
  report(`the cluster is up, and kubectl works through each server; through ${second.name}:`, table)
}

function explain({ failed }: Sales): string {
  return [
    'Why: the volume confirms a commit only when the disks of both servers have it.',
    `Another ${failed} attempts to sell got an error and no confirmation.`,
  ].join('\n')
}

/** Needs a shop that was opened with `demoShop`, and not started. */
export async function playShopDemo(till: DemoTill, report: Report): Promise<Sales> {
  const { shop } = till
  await joinFromPackedExecutable(shop, report)
  await shop.createNamespace()
  await till.install()
  await shop.useWitness()
  report('a till and PostgreSQL are installed, with this setup:', settings)
  const sales = await playSellingScene(till, { report })
  report(`orders confirmed: ${sales.confirmed}; missing from the database: 0`, explain(sales))
  return sales
}
