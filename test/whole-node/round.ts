/** One side's round. It runs inside the node's network, and plays each scene that the parent process names. */
import { join } from 'node:path'
import { pauseArguments } from '../../agent/payload/payload.ts'
import { readImageArchive } from '../../agent/worker/oci/archive.ts'
import { pauseImage } from '../../agent/worker/oci/pause-image.ts'
import { ImageRegistry } from '../../agent/worker/oci/registry.ts'
import { BenchHost, type Installation } from './bench-host.ts'
import { earlyScenes } from './early-scenes.ts'
import { lateScenes } from './late-scenes.ts'
import type { Row, Scene, Side } from './rows.ts'
import { registryHost, Stage } from './stage.ts'
import { installStock } from './stock.ts'

export interface RoundOptions {
  side: Side
  /** Where the node's disk is mounted. */
  directory: string
  executable: string
  /** The folders of Skein's unpacked payload, of the stock programs, and of the load generators' Debian packages. */
  runtime: string
  programs: string
  tools: string
  /** OCI archives. */
  images: string[]
  restMs: number
  measureMs: number
}

export type RoundReply = Partial<Record<Row, number[]>>

function installSkein({ disk, cgroupRoot }: BenchHost, { executable }: RoundOptions): Installation {
  const kubeconfig = join(disk, 'kubeconfig')
  const flags = `--dht none --cgroup-root ${cgroupRoot} --recovery-key-file ${disk}/key --write-kubeconfig ${kubeconfig}`
  const script = `SKEIN_CONFIG_DIRECTORY=${disk}/etc ${executable} start ${flags} >>/var/log/skein.log 2>&1 &`
  return { script, kubeconfig, registries: join(disk, 'lib/skein/worker/certs.d') }
}

const options: RoundOptions = JSON.parse(process.argv[2]!)
const host = new BenchHost(options.directory, () => void fail('because a program has exited'))
let closing: Promise<void> | undefined
const close = (exitCode: number): void => {
  closing ??= host.remove().finally(() => process.exit(exitCode))
}
for (const event of ['SIGTERM', 'SIGINT', 'disconnect']) process.on(event, () => close(0))

async function fail(reason: string): Promise<void> {
  if (closing) return
  console.error(`${options.side} failed ${reason}\n${await host.logTails()}`)
  close(1)
}

async function prepare(): Promise<Stage> {
  await host.create()
  const installation = await (options.side === 'skein' ? installSkein : installStock)(host, options)
  const registry = new ImageRegistry(installation.registries)
  const images = (await Promise.all(options.images.map(readImageArchive))).flat()
  for (const image of [...images, pauseImage(join(options.runtime, 'bin/pause'), pauseArguments)])
    registry.serve({ ...image, name: image.name.replace(/^[^/]+/, registryHost) })
  await host.writtenBytes()
  return new Stage(host, installation, options)
}

let stage: Stage | undefined
process.on('message', async (scene: Scene) => {
  try {
    stage ??= await prepare()
    await { ...earlyScenes, ...lateScenes }[scene](stage)
    process.send!(stage.values)
  } catch (error) {
    await fail(`in the scene ${scene}: ${(error as Error).stack}`)
  }
})
