import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { VolumeSummary } from '../../agent/feature/data/volumes/index.ts'
import { claim, claimed, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { create } from './copied-volumes.ts'

export interface Acknowledgement {
  row: number
  node: string
  atSeconds: number
}

const patienceMs = 300_000

/**
 * A StatefulSet that appends a row to its PVC twice a second. After each sync, it notes the number of rows in a file outside the
 * cluster, so a lost row or a second writer shows as a repeated number.
 */
export class RowWriter {
  readonly #file: string

  /** @param directory One that the pods of all servers can mount. */
  constructor(
    readonly namespace: string,
    readonly name: string,
    private readonly directory: string,
  ) {
    this.#file = `${namespace}-${name}`
  }

  async create(server: Server, storageClassName?: string): Promise<void> {
    const script = `while echo row >>/data/rows && sync /data/rows /data; do echo $(wc -l </data/rows) $NODE $(date +%s) >>/out/${this.#file}; sleep 0.5; done`
    const { spec } = scriptPod(this.name, script, {
      mounts: [
        { name: this.name, mountPath: '/data' },
        { name: 'out', mountPath: '/out' },
      ],
      volumes: [claimed(this.name), { name: 'out', hostPath: { path: this.directory } }],
      terminationGracePeriodSeconds: 1,
    })
    spec!.containers[0]!.env = [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }]
    const metadata = { namespace: this.namespace, name: this.name }
    const labels = { app: this.name }
    await create(
      server,
      { ...claim(this.name, { storageClassName, resources: { requests: { storage: '32Mi' } } }), metadata },
      {
        apiVersion: 'apps/v1',
        kind: 'StatefulSet',
        metadata,
        spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
      },
    )
  }

  get acknowledged(): Acknowledgement[] {
    const path = join(this.directory, this.#file)
    const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : []
    return lines
      .map((line) => line.split(' '))
      .map(([row, node, at]) => ({ row: Number(row), node: node!, atSeconds: Number(at) }))
  }

  /** The acknowledgements that show a lost row or a second writer. */
  get repeated(): Acknowledgement[] {
    return this.acknowledged.filter(({ row }, index, all) => index > 0 && !(row > all[index - 1]!.row))
  }

  /** Waits for rows that were written from now on. */
  untilWriting(on?: Server): Promise<void> {
    const { length } = this.acknowledged
    const isWriting = () => this.acknowledged.slice(length + 1).some(({ node }) => !on || node === on.name)
    return until(`${this.#file} writes on ${on?.name ?? 'any server'}`, isWriting, patienceMs)
  }

  async volume(server: Server): Promise<VolumeSummary> {
    return JSON.parse(await server.ask('volumes', 'show', `${this.namespace}/${this.name}`, '-o', 'json'))
  }

  /** Waits until the mirror is current, and has or has not waived its failover. */
  untilMirrored(server: Server, lacksThirdVote: boolean): Promise<void> {
    const isMirrored = async () => {
      const volume = await this.volume(server).catch(() => undefined)
      const isCurrent = volume?.state === 'ready' && volume.copies[0]?.role === 'mirror'
      return isCurrent && Boolean(volume.lacksThirdVote) === lacksThirdVote
    }
    return until(
      `${this.#file} is mirrored ${lacksThirdVote ? 'without' : 'with'} a third vote`,
      isMirrored,
      patienceMs,
    )
  }
}
