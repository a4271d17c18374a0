import { afterAll, beforeAll, expect, test } from 'bun:test'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { output } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

const manifest = `
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec:
  containers: [{name: web, image: "skein.local/nginx:1", ports: [{containerPort: 80}]}]
`
let lab: Lab
let server: Server

beforeAll(async () => {
  lab = await Lab.forTest('static')
  server = await lab.server('server-1')
  const folder = join(server.dataDirectory, 'manifests')
  await mkdir(folder, { recursive: true })
  await Bun.write(join(folder, 'web.yaml'), manifest)
  await Bun.write(join(folder, 'other.yaml'), 'apiVersion: apps/v1\nkind: Deployment\n')
  await server.up()
}, 300_000)

afterAll(async () => {
  await lab.close()
}, 300_000)

const exists = (...args: string[]) =>
  until(`${args.join(' ')} answers`, () => server.kubectl(args).then(Boolean, () => false), 120_000)

test('a service leads to a pod of the server’s own folder, also when its mirror was deleted', async () => {
  await exists('get', 'pod', 'web-server-1')
  await server.kubectl(['expose', 'pod', 'web-server-1', '--port=80', '--name=web'])
  const address = (await server.kubectl(['get', 'service', 'web', '-o', 'jsonpath={.spec.clusterIP}'])).trim()
  const uid = () => server.kubectl(['get', 'pod', 'web-server-1', '-o', 'jsonpath={.metadata.uid}']).catch(() => '')
  const answers = () => output(server.host.command(['curl', '-sSm5', `http://${address}/`])).catch(() => '')
  await until('the service answers', async () => (await answers()).includes('nginx'), 120_000)
  const before = await uid()
  await server.kubectl(['delete', 'pod', 'web-server-1'])
  await until('there is another mirror', async () => !['', before].includes(await uid()), 120_000)
  await until('its endpoint is there again', async () => (await answers()).includes('nginx'), 120_000)
  expect((await server.kubectl(['exec', 'web-server-1', '--', 'hostname'])).trim()).toBe('web-server-1')
}, 600_000)

test('skein status names the file that is none of a pod', async () => {
  const { remarks } = (await server.status())!
  expect(remarks?.filter((line) => !line.includes('starved of CPU'))).toEqual([
    expect.stringMatching(/other\.yaml is not run: its kind is Deployment; .* \/etc\/skein\/manifests$/),
  ])
})
