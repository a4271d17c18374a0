/** The pod that all streams go to, and the text that they carry. */
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { forwardedPort } from './protocols.ts'

export const lineBytes = 1000
export const textBytes = 6000 * lineBytes
/** An attached client sees all of a container's output, so each of them gets its own shell. */
export const shells: readonly string[] = ['shell-0', 'shell-1', 'shell-2']

/** Lines that are all different. */
export function streamText(): Buffer {
  const letters = new Bun.CryptoHasher('sha512')
  const lines = Array.from({ length: textBytes / lineBytes }, (_, number) =>
    letters
      .update(`${number}`)
      .digest('base64')
      .padEnd(lineBytes - 1, `${number} `),
  )
  return Buffer.from(`${lines.join('\n')}\n`)
}

/** `directory` has the text in the file `text`. */
export function streamPod(nodeName: string, directory: string): Pod {
  const container = (name: string, script: string) => ({
    name,
    image: 'skein.local/busybox:1',
    command: ['sh', '-c', script],
    stdin: shells.includes(name),
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  })
  const containers = [
    // The first process has to reap the orphans of killed commands.
    container('main', `cat /data/text; nc -ll -p ${forwardedPort} -e cat 2>/dev/null & wait`),
    ...shells.map((name) => container(name, 'exec sh')),
  ]
  const volumes = [{ name: 'data', hostPath: { path: directory } }]
  const spec = { nodeName, containers, volumes, terminationGracePeriodSeconds: 0 }
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'streams' }, spec }
}
