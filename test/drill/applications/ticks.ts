/** A CronJob that records its runs in a file. All servers of the lab share that file, so it also has the runs of an isolated server. */
import { readFileSync } from 'node:fs'
import type { OutsideHost } from '../../outside/outside-host.ts'
import { image } from '../world/services.ts'

export interface Tick {
  /** The Job's name, which contains the scheduled time. */
  job: string
  uid: string
  node: string
  atMs: number
}

export function tickingCronJob(outside: OutsideHost): object {
  const label = (name: string) => `metadata.labels['batch.kubernetes.io/${name}']`
  const fields = { JOB: label('job-name'), JOB_UID: label('controller-uid'), NODE: 'spec.nodeName' }
  const container = {
    name: 'main',
    image,
    command: ['sh', '-c', 'echo $JOB $JOB_UID $NODE $(date +%s) >>/ticks'],
    env: Object.entries(fields).map(([name, fieldPath]) => ({ name, valueFrom: { fieldRef: { fieldPath } } })),
    volumeMounts: [{ name: 'ticks', mountPath: '/ticks' }],
  }
  const volumes = [{ name: 'ticks', hostPath: { path: outside.write('ticks', '') } }]
  const template = { spec: { restartPolicy: 'Never', containers: [container], volumes } }
  return {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'tick' },
    spec: { schedule: '* * * * *', successfulJobsHistoryLimit: 1, jobTemplate: { spec: { template } } },
  }
}

export function readTicks(outside: OutsideHost): Tick[] {
  const lines = readFileSync(outside.path('ticks'), 'utf8').matchAll(/^(\S+) (\S+) (\S+) (\d+)\n/gm)
  return [...lines].map(([, job, uid, node, time]) => ({
    job: job!,
    uid: uid!,
    node: node!,
    atMs: 1000 * Number(time),
  }))
}

/** The runs of a second Job for one tick. One Job may run several pods. */
export const repeatedTicks = (ticks: Tick[]): Tick[] =>
  ticks.filter(({ job, uid }) => ticks.find((first) => first.job === job)!.uid !== uid)
