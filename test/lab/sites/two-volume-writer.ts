/** A pod that appends each number to a file on each of its two volumes, and clients that remember what it has acknowledged. */
import type { Host } from '../host.ts'
import { claim, claimed } from '../script-pod.ts'
import { until } from '../until.ts'

const writerPvcs = ['left', 'right']
export const writerPort = 8080
export const writerNodePort = 30081

const script = String.raw`set -e; mkdir -p /tmp/cgi-bin; cd /tmp; touch /left/numbers /right/numbers; sync /left /right
cat >cgi-bin/write <<'END'
#!/bin/sh
set -e
for file in /left/numbers /right/numbers; do printf '\n%s\n' $QUERY_STRING >>$file; sync $file; done
printf 'Content-Type: text/plain\r\n\r\nok'
END
chmod +x cgi-bin/write; ln -sf /left/numbers left; ln -sf /right/numbers right; exec httpd -f -p ${writerPort}`

const labels = { app: 'writer' }
const container = {
  name: 'main',
  image: 'skein.local/busybox:1',
  command: ['sh', '-c', script],
  volumeMounts: writerPvcs.map((name) => ({ name, mountPath: `/${name}` })),
}
const spec = { containers: [container], volumes: writerPvcs.map(claimed), terminationGracePeriodSeconds: 1 }

export const writerObjects: object[] = [
  ...writerPvcs.map((name) => claim(name, { resources: { requests: { storage: '32Mi' } } })),
  {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'writer' },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  },
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'writer' },
    spec: { type: 'NodePort', selector: labels, ports: [{ port: writerPort, nodePort: writerNodePort }] },
  },
]

let nextNumber = 1

/** Writes one number after the other, until it is disposed of. */
export class WriterClient implements AsyncDisposable {
  readonly acknowledged: { number: number; sentMs: number }[] = []
  failures = 0
  #isOpen = true
  readonly #done: Promise<void>

  constructor(
    readonly host: Host,
    /** ADDRESS:PORT */
    readonly target: string,
  ) {
    this.#done = this.#write()
  }

  /** Waits for writes that are sent from now on. */
  untilWritten(count: number): Promise<void> {
    const sinceMs = performance.now()
    return until(
      `${count} more writes are acknowledged`,
      () => this.acknowledgedSince(sinceMs).length >= count,
      180_000,
    )
  }

  acknowledgedSince(sinceMs: number): number[] {
    return this.acknowledged.filter(({ sentMs }) => sentMs > sinceMs).map(({ number }) => number)
  }

  /** Those of the numbers that one of the volumes lacks. */
  async missing(numbers: number[]): Promise<number[]> {
    const files = await Promise.all(writerPvcs.map((name) => this.#get(name)))
    const stored = files.map((text) => new Set(text.split('\n').map(Number)))
    return numbers.filter((number) => !stored.every((one) => one.has(number)))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOpen = false
    await this.#done
  }

  #get(path: string): Promise<string> {
    const limits = ['--connect-timeout', '3', '--max-time', '10']
    return this.host.output(['curl', '-fsS', '--noproxy', '*', ...limits, `http://${this.target}/${path}`])
  }

  async #write(): Promise<void> {
    for (; this.#isOpen; await Bun.sleep(300)) {
      const [number, sentMs] = [nextNumber++, performance.now()]
      if ((await this.#get(`cgi-bin/write?${number}`).catch(String)) === 'ok')
        this.acknowledged.push({ number, sentMs })
      else this.failures++
    }
  }
}
