/** A shop's application: a till, its orders in PostgreSQL, and a CronJob. The manifests name no site and no StorageClass. */
import type { VolumeSummary } from '../../../agent/feature/data/volumes/shared/summary.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { Server } from '../server.ts'
import { isServing, type Shop } from './shop.ts'

export const tillImages = ['postgres']
const nodePort = 30080

const database = `set -e
export PGDATA=/data/pg
if [ ! -e $PGDATA ]; then
  rm -rf /data/new
  initdb -D /data/new --data-checksums --no-locale --no-sync --wal-segsize=1 --auth=trust >/dev/null
  echo 'host all all all trust' >>/data/new/pg_hba.conf
  echo 'create table orders(number integer); create table ticks(job text, at timestamptz default now())' |
    postgres --single -D /data/new postgres >/dev/null
  sync -f /data; mv /data/new $PGDATA; sync -f /data
fi
rm -f $PGDATA/postmaster.pid
exec postgres -k /tmp -h '*' -c recovery_init_sync_method=syncfs -c cluster_name=$NODE`

const till = `mkdir -p /tmp/cgi-bin; cd /tmp; echo open >index.html
cat >cgi-bin/sql <<'END'
#!/bin/sh
result=$(timeout 5 psql -qAt -v ON_ERROR_STOP=1 2>&1) || printf 'Status: 503 No database\\r\\n'
printf 'Content-Type: text/plain\\r\\n\\r\\n%s' "$result"
END
chmod +x cgi-bin/sql; exec httpd -f -p 8080`

export function podTemplate(app: string, script: string, container: object = {}, spec: object = {}): object {
  const env = [
    ...Object.entries({ PGHOST: 'db', PGDATABASE: 'postgres', PGCONNECT_TIMEOUT: '2' }).map(([name, value]) => ({
      name,
      value,
    })),
    { name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
    { name: 'JOB', valueFrom: { fieldRef: { fieldPath: "metadata.labels['job-name']" } } },
  ]
  const containers = [
    { name: 'main', image: 'skein.local/postgres:1', command: ['sh', '-c', script], env, ...container },
  ]
  return {
    metadata: { labels: { app } },
    spec: { containers, securityContext: { runAsUser: 65534 }, terminationGracePeriodSeconds: 5, ...spec },
  }
}

/** The probe is that of docs/start/production.md, so failover times include the wait for it. */
const databaseContainer = {
  readinessProbe: { tcpSocket: { port: 5432 } },
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
}

export const databaseTemplate = (container: object = {}, spec: object = {}): object =>
  podTemplate('db', database, { ...databaseContainer, ...container }, spec)

const object = (apiVersion: string, kind: string, name: string, spec: object) => ({
  apiVersion,
  kind,
  metadata: { name },
  spec,
})
export const besideDatabase = { labelSelector: { matchLabels: { app: 'db' } }, topologyKey: 'kubernetes.io/hostname' }

const databaseObjects = (storageClassName: string | undefined): object[] => [
  object('v1', 'Service', 'db', { selector: { app: 'db' }, ports: [{ port: 5432 }] }),
  object('apps/v1', 'StatefulSet', 'db', {
    selector: { matchLabels: { app: 'db' } },
    template: databaseTemplate(),
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '256Mi' } } },
      },
    ],
  }),
]
const podAffinity = {
  preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: besideDatabase }],
}
const tillObjects = (template: object): object[] => [
  object('v1', 'Service', 'till', { type: 'NodePort', selector: { app: 'till' }, ports: [{ port: 8080, nodePort }] }),
  object('apps/v1', 'Deployment', 'till', { selector: { matchLabels: { app: 'till' } }, template }),
]
export const tickingCronJob = object('batch/v1', 'CronJob', 'report', {
  schedule: '* * * * *',
  jobTemplate: {
    spec: {
      template: podTemplate('report', `psql -c "insert into ticks values ('$JOB')"`, {}, { restartPolicy: 'Never' }),
    },
  },
})

export const hasCurrentMirror = ({ copies }: VolumeSummary): boolean =>
  copies.some(({ role, state }) => role === 'mirror' && state === 'current')

export class Till {
  /** When each order was acknowledged, by `Date.now()`. */
  readonly sold = new Map<number, number>()
  /** The till starts beside the database, so that one power failure takes both. */
  protected readonly template: object = podTemplate('till', till, {}, { affinity: { podAffinity } })
  #nextOrder = 1

  constructor(readonly shop: Shop) {}

  /** Binds the namespace, and waits until the till sells and the volume has a mirror. */
  async install(): Promise<void> {
    await this.startSelling()
    await this.untilMirrorCurrent()
    await this.untilSelling(this.shop.servers[0]!)
  }

  protected async startSelling(storageClassName?: string): Promise<void> {
    const { shop } = this
    await shop.office.kubectl(['label', 'namespace', 'retail', 'skein.local/site=shop'])
    await shop.create(...databaseObjects(storageClassName))
    await shop.until('the database runs', async () => Boolean(await this.roles(shop.office)))
    await shop.create(...tillObjects(this.template))
    await this.untilSelling(shop.servers[0]!)
  }

  async volume(server: Server): Promise<VolumeSummary> {
    return JSON.parse(await server.ask('volumes', 'describe', 'retail/data-db-0', '-o', 'json'))
  }

  /** When the replica's newest copy was taken. Throws if this server knows of none. */
  async copiedAtMs(server: Server): Promise<number> {
    const volume = await this.volume(server)
    const takenAt = volume.copies[0]?.takenAt
    if (!takenAt) throw new Error(`the volume has no copy: ${JSON.stringify(volume)}`)
    return Date.parse(takenAt)
  }

  /** Asks the shop's servers, so it also works while the line is cut. */
  async untilMirrorCurrent(): Promise<void> {
    for (const server of this.shop.servers) {
      await this.shop.until(`${server.name} knows a current mirror`, async () =>
        hasCurrentMirror(await this.volume(server)),
      )
    }
  }

  /** Throws unless the database's pod is ready, as this server sees it. */
  async roles(server: Server): Promise<{ primary: Server; standby: Server }> {
    const { servers } = this.shop
    const { nodeName } = (await this.shop.pods(server)).find((pod) => pod.metadata!.name === 'db-0' && isServing(pod))!
      .spec!
    return {
      primary: servers.find(({ name }) => name === nodeName)!,
      standby: servers.find(({ name }) => name !== nodeName)!,
    }
  }

  /** The IDs of the till's and the database's containers. */
  async containers(server: Server): Promise<string[]> {
    const isMeant = (pod: Pod) => isServing(pod) && pod.metadata!.labels!.app !== 'report'
    return (await this.shop.pods(server))
      .filter(isMeant)
      .map(({ status }) => status!.containerStatuses![0]!.containerID!)
      .sort()
  }

  /** From the shop's router, to the till's port on this server. */
  request(server: Server, path: string, ...flags: string[]): Promise<string> {
    const { uplink } = this.shop.cluster.siteOf(server)
    return uplink.output([
      'curl',
      '-sSf',
      '--noproxy',
      '*',
      '--connect-timeout',
      '1',
      '-m',
      '6',
      ...flags,
      `http://${this.shop.addressOf(server)}:${nodePort}${path}`,
    ])
  }

  async query(server: Server, sql: string): Promise<string[]> {
    return (await this.request(server, '/cgi-bin/sql', '--data-binary', sql)).split('\n').filter(Boolean)
  }

  async sell(server: Server): Promise<boolean> {
    const number = this.#nextOrder++
    const [stored] = await this.query(server, `insert into orders values (${number}) returning number`).catch(() => [])
    if (Number(stored) === number) this.sold.set(number, Date.now())
    return this.sold.has(number)
  }

  /** Sells about four orders a second until it is disposed of. After a failure, it tries the shop's other server. */
  keepSelling(): { failed: number } & AsyncDisposable {
    const { servers } = this.shop
    let isOpen = true
    const customers = {
      failed: 0,
      async [Symbol.asyncDispose](): Promise<void> {
        isOpen = false
        await selling
      },
    }
    const selling: Promise<void> = (async () => {
      for (; isOpen; await Bun.sleep(200)) {
        if (!(await this.sell(servers[customers.failed % servers.length]!))) customers.failed++
      }
    })()
    return customers
  }

  /** Waits for further orders of `keepSelling`. */
  untilSold(count: number): Promise<void> {
    const total = this.sold.size + count
    return this.shop.until(`the till has sold ${count} more`, async () => this.sold.size >= total, 240_000)
  }

  untilSelling(server: Server): Promise<void> {
    return this.shop.until(`the till sells on ${server.name}`, () => this.sell(server), 240_000)
  }

  /** Forgets the acknowledged orders that the database lacks, and returns their times. One of the servers must respond. */
  async takeLost(...servers: Server[]): Promise<number[]> {
    // The result may lack orders that are sold during the query.
    const sold = [...this.sold]
    const rows = await Promise.any(servers.map((server) => this.query(server, 'select number from orders')))
    const stored = new Set(rows.map(Number))
    const lost = sold.filter(([number]) => !stored.has(number))
    for (const [number] of lost) this.sold.delete(number)
    return lost.map(([, atMs]) => atMs)
  }
}
