import { appendFileSync, mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { KeptLogs } from '../../../../worker/log/kept-logs.ts'
import { PodLogs } from '../../../../worker/log/pod-logs.ts'
import { parseThreshold } from '../../../../worker/model/eviction-thresholds.ts'
import type { ContainerState } from '../../../../worker/model/state.ts'
import { timeText } from '../shared/results.ts'

/** A pod of the Deployment `web`. */
export function webPod(name: string, namespace = 'shop'): Pod {
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-7d9', uid: 'rs', controller: true }]
  const labels = { 'pod-template-hash': '7d9' }
  return {
    metadata: { namespace, name, uid: `uid-${name}`, labels, ownerReferences },
    spec: { containers: [{ name }] },
  }
}

/** A worker's log files in a directory, on a disk whose size and free space a test sets. A namespace's UID is `uid-NAME`. */
export class LogNode {
  readonly disk = { bsize: 1024, blocks: 2 ** 30, bavail: 2 ** 30, files: 0, ffree: 0 }
  readonly keptDirectory: string
  readonly kept: KeptLogs
  readonly logs: PodLogs

  constructor(root: string) {
    this.keptDirectory = join(root, 'kept-logs')
    this.kept = new KeptLogs({
      directory: this.keptDirectory,
      thresholds: [parseThreshold('nodefs.available<5%')],
      namespaceOf: async (name) => ({ metadata: { name, uid: `uid-${name}` } }),
      clock: { nowMs: Date.now },
      log: silentLogger,
      diskSpace: async () => this.disk,
    })
    this.logs = new PodLogs(join(root, 'logs'), join(root, 'var-log'), silentLogger, this.kept)
  }

  /** Appends lines as the runtime does, and returns the file. */
  write(pod: Pod, lines: readonly (readonly [timeUs: number, text: string])[], attempt = 0): string {
    const logPath = join(this.logs.folderOf(pod), 'main', `${attempt}.log`)
    mkdirSync(dirname(logPath), { recursive: true })
    appendFileSync(logPath, lines.map(([timeUs, text]) => `${timeText(timeUs)} stdout F ${text}\n`).join(''))
    this.logs.show(pod, [{ id: `${pod.metadata!.uid}-${attempt}`, name: 'main', logPath } as ContainerState])
    return logPath
  }
}
