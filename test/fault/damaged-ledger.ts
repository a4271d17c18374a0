/** An application whose image exists only in the runtime of its server, for the tests of damaged files. */
import { expect } from 'bun:test'
import { makeImages } from '../fixtures/images/make.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

export class Ledger {
  #entries = 0

  /** @param kubectl runs in the ledger's namespace */
  constructor(
    readonly server: Server,
    readonly kubectl: (args: string[], stdin?: string) => Promise<string>,
  ) {}

  async install(): Promise<void> {
    await this.server.ask('images', 'import', makeImages(['busybox'])[0]!)
    const script = 'while echo alive; do sleep 1; done'
    const { spec } = scriptPod('ledger', script, {
      mounts: [{ name: 'ledger', mountPath: '/data' }],
      volumes: [claimed('ledger')],
      nodeSelector: { 'kubernetes.io/hostname': this.server.name },
      terminationGracePeriodSeconds: 0,
    })
    const [metadata, labels] = [{ name: 'ledger' }, { app: 'ledger' }]
    const template = { metadata: { labels }, spec }
    const deployment = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { selector: { matchLabels: labels }, template },
    }
    await this.kubectl(
      ['apply', '--validate=false', '-f', '-'],
      manifest(claim('ledger', { storageClassName: 'local-path' }), deployment),
    )
    await this.expectWhole()
  }

  exec(script: string): Promise<string> {
    return this.kubectl(['exec', 'deployment/ledger', '--', 'sh', '-c', script])
  }

  /** Waits until the application runs, checks that it has all earlier entries, and adds one. */
  async expectWhole(): Promise<void> {
    const read = () => this.exec('touch /data/entries; echo ok; cat /data/entries').catch(() => '')
    await until('the ledger runs', async () => (await read()).startsWith('ok'), 300_000)
    expect((await read()).trim().split('\n').slice(1)).toEqual(
      Array.from({ length: this.#entries }, (_, at) => `${at}`),
    )
    await this.exec(`echo ${this.#entries++} >>/data/entries; sync /data/entries /data`)
  }
}
