/**
 * Runs on a test host in the agent's place: `driver.ts SOCKET`. It starts the real mirror process, and answers the calls
 * of a `LineProcess`.
 */
import { connectMirror } from '../../../mesh/mirror/service/client.ts'
import type { VolumeRequests, VolumeStatus } from '../../../mesh/mirror/service/control.ts'
import { attachDevice, detachDevice } from '../../../mesh/mirror/service/device.ts'
import { createMetadata } from '../../../mesh/mirror/service/metadata.ts'
import { runMirror } from '../../../mesh/mirror/service/run.ts'

const volume = 'data'

/** Matches a status that has these fields, at any depth. */
export type StatusPattern = { [Field in keyof VolumeStatus]?: Partial<VolumeStatus[Field]> }

export type Calls = Awaited<ReturnType<typeof startMirror>>

async function startMirror(socket: string) {
  const child = Bun.spawn([process.execPath, Bun.main, socket, 'mirror'], { stdio: ['ignore', 'ignore', 'inherit'] })
  const connect = (): ReturnType<typeof connectMirror> =>
    connectMirror(socket).catch((error) =>
      child.exitCode === null ? Bun.sleep(50).then(connect) : Promise.reject(error),
    )
  const control = await connect()
  let change = Promise.withResolvers<void>()
  control.onChange = () => {
    change.resolve()
    change = Promise.withResolvers()
  }
  return {
    createMetadata: (...args: Parameters<typeof createMetadata>) => createMetadata(...args),
    attachDevice: (...args: Parameters<typeof attachDevice>) => attachDevice(...args),
    detachDevice,
    request: <Name extends keyof VolumeRequests>(name: Name, parameters: VolumeRequests[Name]) =>
      control.request(name, volume, parameters),
    pid: async () => control.status.pid,
    status: async () => control.status.volumes[volume],
    async untilStatus(...patterns: StatusPattern[]): Promise<VolumeStatus> {
      for (;;) {
        const status = control.status.volumes[volume]
        if (status && patterns.some((pattern) => Bun.deepMatch(pattern, status))) return status
        await change.promise
      }
    },
  }
}

const [socket, role] = process.argv.slice(2) as [string, string?]
if (role === 'mirror') await runMirror([socket])
else {
  const calls = await startMirror(socket)
  for await (const line of console) {
    if (!line) continue
    const { id, command, args } = JSON.parse(line) as { id: number; command: keyof Calls; args: never[] }
    ;(calls[command] as (...args: never[]) => Promise<unknown>)(...args).then(
      (value) => console.log(JSON.stringify({ id, value })),
      (error) => console.log(JSON.stringify({ id, error: `${command}: ${error}` })),
    )
  }
}
process.exit(0)
