/** One server that has the `skein` file and curl, but no kubectl, Helm or kubeconfig. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import {
  chmodSync,
  chownSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { pageLink, Visit } from '../dashboard/visit.ts'
import { helmChart } from '../fixtures/helm-chart.ts'
import { openBrowser } from '../lab/browser.ts'
import { output, run } from '../lab/command.ts'
import { messageOf } from '../lab/failure.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(300_000)

let lab: Lab
let server: Server
/** The only folder on the PATH, and the working directory. Every user can read it. */
let home: string

const command = (line: string) =>
  server.host.command([
    'env',
    '-i',
    '-C',
    home,
    `PATH=${home}`,
    `HOME=${home}`,
    `SKEIN_CONFIG_DIRECTORY=${home}`,
    '/bin/sh',
    '-c',
    line,
  ])
const shell = (line: string, stdin?: string) => output(command(line), { stdin })
const apply = (object: object) => shell('skein kubectl apply -f -', JSON.stringify(object))

beforeAll(async () => {
  lab = await Lab.forTest('clients')
  server = await lab.publicServer('server-1', 1, { flags: ['--dht', 'none'] })
  home = mkdtempSync('/var/tmp/skein-clients-')
  chmodSync(home, 0o755)
  copyFileSync(server.executable, join(home, 'skein'))
  symlinkSync(Bun.which('curl')!, join(home, 'curl'))
  writeFileSync(join(home, 'config.yaml'), `data-dir: ${server.dataDirectory}\n`)
  await server.start()
  await server.ready()
})

afterAll(async () => {
  await lab?.close()
  rmSync(home, { recursive: true })
})

test('the commands of "Deploy a first application" lead to HTTPS', async () => {
  const page = readFileSync(join(import.meta.dir, '../../docs/start/installation.md'), 'utf8')
  const section = page.split(/^## /m).find((text) => text.includes('Deploy a first application\n'))!
  const lines = [...section.matchAll(/```sh\n([^`]*)```/g)].flatMap(([, block]) => block!.trim().split(/\n */))
  let printed = ''
  for (const line of lines) {
    // The page asks the reader to wait for these lists.
    if (line.endsWith(' list'))
      await until(line, async () => /default\/web.*( ok |\d{4}-)/.test(await shell(`${line} || true`)))
    // The lab has no registry, so its own image takes the place of the public one.
    printed += await shell(line.replace('--image=nginx', '--image=skein.local/nginx:1'))
  }
  expect(printed).toContain('HTTP/2 200')
})

test('kubectl matches the API, and gets the input, terminal and signals', async () => {
  const { clientVersion, serverVersion } = JSON.parse(await shell('skein kubectl version -o json'))
  expect(clientVersion.minor).toBe(serverVersion.minor)
  await shell('skein kubectl run box --image=skein.local/busybox:1 -- sleep 1000')
  await shell('skein kubectl wait --for=condition=Ready pod/box --timeout=200s')
  expect(await run(command('skein kubectl exec -i box -- sh'), { stdin: 'exit 7' })).toMatchObject({ exitCode: 7 })
  const withTerminal = Bun.spawn(command('skein kubectl exec -it box -- test -t 0'), { terminal: { data() {} } })
  expect(await withTerminal.exited).toBe(0)
  withTerminal.terminal!.close()
  const watching = Bun.spawn(command('exec skein kubectl port-forward box :80'))
  for await (const _ of watching.stdout.values({ preventCancel: true })) break
  watching.kill('SIGINT')
  expect(await watching.exited).toBe(0)
})

test('a kubeconfig of the user is honoured, and a revoked certificate of the node is replaced', async () => {
  for (const name of ['.kube', 'links', 'guest']) mkdirSync(join(home, name), { recursive: true })
  symlinkSync(join(home, 'skein'), join(home, 'links/kubectl'))
  const userOf = (kubectl: string) => shell(`${kubectl} auth whoami -o jsonpath={.status.userInfo.username}`)
  expect(await userOf('links/kubectl')).toBe('admin')
  await shell('skein kubectl config set-context site --namespace=kept')
  expect(await shell('skein kubectl config view --minify --context site')).toMatch(/:6442.*namespace: kept/s)
  await shell('skein kubeconfig --user ann > .kube/config; skein user revoke admin')
  expect(await userOf('links/kubectl')).toBe('ann')
  expect(await userOf('KUBECONFIG=.kube/config skein kubectl')).toBe('ann')
  expect(await userOf('skein kubectl')).toBe('admin')

  chownSync(join(home, 'guest'), 65534, 65534)
  const asGuest = `HOME=${home}/guest ${Bun.which('setpriv')} --reuid=65534 --regid=65534 --clear-groups skein kubectl`
  expect(await messageOf(userOf(asGuest))).toContain('this user has no kubeconfig')
  expect(await shell(`${asGuest} version --client`)).toContain('Client Version')
  writeFileSync(join(home, 'kubeconfig.yaml'), readFileSync(join(home, '.kube/config')), { mode: 0o644 })
  expect(await userOf(asGuest)).toBe('ann')
})

test('a HelmChart in kube-system administers the cluster, and another one only its namespace', async () => {
  const values = (name: string) => ({ extra: [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }] })
  const manifests = join(server.configDirectory, 'manifests')
  mkdirSync(manifests, { recursive: true, mode: 0o700 })
  const shop = helmChart('kube-system', 'shop', {
    targetNamespace: 'shop',
    createNamespace: true,
    values: values('allowed'),
  })
  writeFileSync(join(manifests, 'shop.yaml'), JSON.stringify(shop), { mode: 0o600 })
  await shell('skein manifests apply shop.yaml')
  await shell('skein kubectl label namespace default pod-security.kubernetes.io/enforce=restricted')
  expect(await messageOf(apply(helmChart('default', 'till', { bootstrap: true })))).toContain('spec.bootstrap')
  await apply(helmChart('default', 'till', { createNamespace: true }))
  await apply(helmChart('default', 'wide', { values: values('refused') }))
  for (const wanted of ['Ready -n kube-system hc/shop', 'Ready hc/till', 'Failed hc/wide'])
    await shell(`skein kubectl wait --timeout=200s --for=condition=${wanted}`)
  expect(await shell('skein helm list -A --short')).toBe('shop\ntill\n')
  expect(await shell('skein kubectl get hc wide -o wide')).toContain('forbidden')
  await until('the status warns', async () => `${(await server.status())?.remarks}`.includes('HelmChart default/wide'))
  expect(await shell('skein kubectl get --raw /metrics')).toMatch(/skein_helm_chart_ready\{.*"till".*\} 1/)
})

test('the dashboard shows releases and HelmCharts', async () => {
  await using browser = await openBrowser(server.host)
  const visit = await Visit.open(browser, await pageLink(server))
  await visit.go('helm')
  await visit.sees('kube-system/shop', 'table')
  await visit.sees(/default\/wide: .*forbidden/)
  await visit.sees('shop/shop', 'table')
  expect(await visit.barriers()).toEqual([])
  await visit.page.getByRole('link', { name: 'shop/shop' }).click()
  await visit.sees('shop 1.0.0')
  expect(visit.complaints).toEqual([])
})

test('deleting the HelmCharts uninstalls their releases', async () => {
  await shell('skein kubectl delete helmchart till wide')
  expect(await shell('skein helm list -A --short')).toBe('shop\n')
})
