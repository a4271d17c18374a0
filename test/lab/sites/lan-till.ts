import { join } from 'node:path'
import type { ReplicatedVolume, VolumeState } from '../../../api/object/volume-kind.ts'
import { LineProcess } from '../line-process.ts'
import type { RealServer } from '../real-server.ts'
import { claim } from '../script-pod.ts'
import type { Server } from '../server.ts'
import { Shop, smallShop } from './shop.ts'
import type { SiteClusterOptions } from './site-cluster.ts'
import { databaseTemplate, Till, tillImages } from './till.ts'

const nodePort = 30432

/** A till on the LAN of a shop of two real hosts. It connects to PostgreSQL directly, because processes are costly there. */
export class LanTill extends Till {
  readonly #client = new LineProcess(
    this.shop.cluster
      .siteOf(this.shop.servers[0]!)
      .uplink.command([process.execPath, join(import.meta.dir, 'sql-program.ts')]),
  )

  /** The database's NodePort. */
  port = nodePort

  static async open(name: string, realHosts: SiteClusterOptions['realHosts'] = [{}, {}]): Promise<LanTill> {
    return new LanTill(await Shop.open(name, { ...smallShop, flags: [], images: tillImages, realHosts }))
  }

  get servers(): RealServer[] {
    return this.shop.servers as RealServer[]
  }

  override async install(): Promise<void> {
    await this.shop.cluster.start()
    await Promise.all(this.servers.map((server) => server.writeKubeconfig()))
    await this.installDatabase()
  }

  /** Its namespace is bound, and its PVC names no StorageClass. */
  async installDatabase(): Promise<void> {
    const spec = { type: 'NodePort', selector: { app: 'db' }, ports: [{ port: 5432, nodePort }] }
    await this.shop.create(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'retail', labels: { 'skein.local/site': 'shop' } } },
      { apiVersion: 'v1', kind: 'Service', metadata: { name: 'db' }, spec },
      claim('data-db-0', { resources: { requests: { storage: '256Mi' } } }),
    )
    await this.deploy('StatefulSet')
  }

  async deploy(kind: 'StatefulSet' | 'Deployment'): Promise<void> {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }]
    const template = databaseTemplate({ image: 'registry.test/postgres:1' }, { volumes })
    const spec = { selector: { matchLabels: { app: 'db' } }, template }
    await this.shop.create({ apiVersion: 'apps/v1', kind, metadata: { name: 'db' }, spec })
    await this.shop.until('the till sells', () => this.sell(this.servers[0]!))
  }

  /** Waits until head office and both servers report a current mirror. */
  async untilMirrored(): Promise<{ primary: RealServer; standby: RealServer }> {
    let state!: VolumeState
    const isCurrent = async (): Promise<boolean> => {
      await Bun.sleep(1000)
      const { items } = JSON.parse(await this.shop.office.kubectl(['get', 'volumes', '-o', 'json']))
      state = (items as ReplicatedVolume[]).find(({ status }) => status.mirror)!.status
      return state.mirror?.state === 'current'
    }
    await this.shop.until('the mirror is current', isCurrent)
    await this.untilMirrorCurrent()
    const named = (name: string): RealServer => this.servers.find((server) => server.name === name)!
    return { primary: named(state.primary), standby: named(state.mirror!.peer) }
  }

  override async query(server: Server, sql: string): Promise<string[]> {
    const url = `postgres://nobody@${this.shop.addressOf(server)}:${this.port}/postgres`
    return (await this.#client.call(sql, { url })).values
  }

  disconnect(): Promise<unknown> {
    return this.#client.stop()
  }

  async close(): Promise<void> {
    await this.disconnect()
    await this.shop.close()
  }
}
