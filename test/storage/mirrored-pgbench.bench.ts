/**
 * `scripts/bench mirrored-pgbench [SECONDS]`: this machine's pgbench against a folder and a mirror on one real host, in
 * alternating rounds. The rates mean little without KVM.
 */
import type { RealServer } from '../lab/real-server.ts'
import { LanTill } from '../lab/sites/lan-till.ts'
import { databaseTemplate } from '../lab/sites/till.ts'
import { sizedClaim } from './copied-volumes.ts'

const seconds = Number(process.argv[2] ?? 15)

async function pgbench(till: LanTill): Promise<string> {
  const { shop } = till
  const server: RealServer = till.servers[0]!
  const databases = ['local-path', 'mirrored'].map((name, index) => ({ name, port: 5432 + index }))
  const client = (port: number, script: string): Promise<string> =>
    server.host.output(['sh', '-ec', script], {
      env: { PGHOST: shop.addressOf(server), PGPORT: `${port}`, PGUSER: 'nobody', PGDATABASE: 'postgres' },
    })
  const writtenBytes = async (): Promise<number> =>
    512 * Number(await server.machine.output("sync; awk '{print $7}' /sys/dev/block/$(mountpoint -d /)/stat"))
  for (const { name, port } of databases) {
    const template = databaseTemplate(
      { image: 'registry.test/postgres:1', ports: [{ containerPort: 5432, hostPort: port }] },
      {
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }],
        nodeSelector: { 'kubernetes.io/hostname': server.name },
      },
    )
    await shop.create(sizedClaim(name, '512Mi', name), {
      ...template,
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name },
    })
    await shop.kubectl(shop.office, 'wait', '--for=condition=Ready', '--timeout=170s', `pod/${name}`)
    await shop.cluster.eventually(`${name} accepts connections`, () => client(port, 'sleep 1; pg_isready'))
    await client(port, 'pgbench -iq -I dtGvp -s 2; psql -qc checkpoint')
  }
  await till.untilMirrored()
  const lines: string[] = []
  for (let round = 0; round < 3; round++)
    for (const { name, port } of databases) {
      const before = await writtenBytes()
      const report = await client(port, `pgbench -n -c 8 -T ${seconds}; psql -qc checkpoint`)
      const bytesEach = ((await writtenBytes()) - before) / Number(/actually processed: (\d+)/.exec(report)![1])
      lines.push(`${name}: ${/tps = (\d+\.\d)/.exec(report)![1]} commits/s, ${(bytesEach / 1000).toFixed(1)} kB/commit`)
    }
  return lines.join('; ')
}

const till = await LanTill.open('mirror-pgbench')
try {
  const { cluster, office } = till.shop
  await cluster.start()
  await office.kubectl(['cordon', office.name])
  await office.kubectl(['create', 'namespace', 'retail'])
  console.log(`mirrored-pgbench: ${await pgbench(till)}`)
} finally {
  await till.close()
}
