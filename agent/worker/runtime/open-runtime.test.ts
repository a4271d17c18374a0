import { expect, test } from 'bun:test'
import { chownSync, mkdtempSync, rmSync } from 'node:fs'
import { createServer as createHttp2Server } from 'node:http2'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ConnectRouter } from '@connectrpc/connect'
import { connectNodeAdapter } from '@connectrpc/connect-node'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { testAsRoot } from '../../../test/lab/as-root.ts'
import { CgroupDriver, RuntimeService } from './generated/cri/api_pb.ts'
import type { HostCapabilities } from './host-capabilities.ts'
import { openRuntime } from './open-runtime.ts'

testAsRoot("a runtime's socket that another user serves gets no pods", async () => {
  const directory = mkdtempSync(join(tmpdir(), 'skein-endpoint-test-'))
  const socket = join(directory, 'cri.sock')
  let asked = 0
  const server = createServer((connection) => {
    asked++
    connection.destroy()
  })
  try {
    await new Promise<void>((resolve) => server.listen(socket, resolve))
    chownSync(socket, 12345, 12345)
    const options = { runtimeEndpoint: `unix://${socket}`, cniConfiguration: directory }
    const opening = openRuntime(
      { ...options, clock: systemClock, log: silentLogger },
      directory,
      directory,
      {} as HostCapabilities,
    )
    const said = await opening.then(String, (error: Error) => error.message)
    expect(said).toStartWith(`${socket} is served by user 12345`)
    expect(asked).toBe(0)
  } finally {
    server.close()
    rmSync(directory, { recursive: true })
  }
})

test.each([
  ['cgroupfs', CgroupDriver.CGROUPFS],
  ['systemd', CgroupDriver.SYSTEMD],
  ['as the host', undefined],
])('a runtime says by what it makes cgroups: %s', async (driver, cgroupDriver) => {
  const directory = mkdtempSync(join(tmpdir(), 'skein-endpoint-test-'))
  const routes = (router: ConnectRouter) =>
    router.service(RuntimeService, {
      version: () => ({ runtimeName: 'other' }),
      // Without it, the call is answered as older runtimes do.
      ...(cgroupDriver === undefined ? {} : { runtimeConfig: () => ({ linux: { cgroupDriver } }) }),
    })
  const server = createHttp2Server(connectNodeAdapter({ routes }))
  const socket = join(directory, 'cri.sock')
  await new Promise<void>((resolve) => server.listen(socket, resolve))
  const options = { runtimeEndpoint: socket, cniConfiguration: directory, clock: systemClock, log: silentLogger }
  const facts = { cgroupDriver: 'as the host' } as unknown as HostCapabilities
  const runtime = await openRuntime(options, directory, directory, facts)
  expect(runtime.facts.cgroupDriver as string).toBe(driver)
  await runtime.close(false)
  server.close()
  rmSync(directory, { recursive: true })
})
