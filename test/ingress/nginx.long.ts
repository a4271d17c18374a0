/** Sends the same requests to Skein's proxy and to Debian's nginx, configured as ingress-nginx would. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { otherAddress, ProxyLab } from '../../agent/feature/network/ingress/test/proxy-lab.ts'
import { ingresses } from '../../api/schema/generated/resources.ts'
import { output } from '../lab/command.ts'
import { until } from '../lab/until.ts'
import { Comparison } from './differential/comparison.ts'
import { type Observation, observe, type Probe, type Respond, reportingService } from './differential/exchange.ts'
import { commonRequests, configMaps, groups } from './differential/nginx-cases.ts'
import { nginxConfiguration } from './differential/nginx-configuration.ts'
import { differences } from './differential/nginx-differences.ts'

setDefaultTimeout(600_000)

let lab: ProxyLab
const pods = new DisposableStack()
const endpoints: Record<string, string> = {}
const clients: Record<string, Probe['tls']> = {}

const comparison = new Comparison(differences, (seen: Observation) => ({
  ...seen,
  'request x-request-id': seen['request x-request-id']?.replace(/^[0-9a-f]{32}$/, 'random'),
  'response access-control-allow-headers': seen['response access-control-allow-headers']?.replaceAll(' ', ''),
}))

/** Responds with the status in the cookie, and tells the application what it was asked. */
const guard: Respond = (seen) => {
  const names = ['host', 'x-original-url', 'x-original-method', 'x-real-ip', 'x-auth-request-redirect', 'x-extra']
  const asked = [seen.method, seen.path, ...names.map((name) => seen[`request ${name}`])]
  return {
    status: seen['request cookie']?.slice(2) ?? 401,
    headers: ['Remote-User: ann', `X-Asked: ${asked.join('|')}`, 'Set-Cookie: renewed=1', 'WWW-Authenticate: Bearer'],
  }
}

beforeAll(async () => {
  if (!['lua', 'headers_more_filter'].every((name) => existsSync(`/usr/lib/nginx/modules/ngx_http_${name}_module.so`)))
    throw new Error('this needs: apt-get install nginx libnginx-mod-http-lua libnginx-mod-http-headers-more-filter')
  lab = new ProxyLab()
  await lab.open()
  const errors: Respond = (seen) => ({ status: seen['request x-code'] })
  for (const [name, respond] of Object.entries({ app: undefined, second: undefined, guard, errors })) {
    const { endpoint, stop } = await reportingService(lab, name, respond)
    endpoints[name] = endpoint
    pods.defer(stop)
  }
  await lab.service('empty', [])
  for (const [key, data] of Object.entries(configMaps)) await lab.configMap(key, data)
  await lab.secret('site', await lab.certificate('site'))
  const ca = (await lab.certificate('ca'))['tls.crt']
  await lab.secret('ca', { 'ca.crt': ca })
  clients.ca = { cert: ca }
  for (const [name, issuer] of Object.entries({ ann: 'ca', second: 'ann', third: 'second', stranger: 'site' })) {
    const made = await lab.certificate(name, undefined, issuer)
    clients[name] = { cert: made['tls.crt'] + (clients[issuer]?.cert ?? ''), key: made['tls.key'] }
  }
  const salted = Buffer.concat([new Bun.SHA1().update('secretsalt').digest(), Buffer.from('salt')] as Buffer[])
  let auth = `unreadable\nplain:{PLAIN}secret\nsalted:{SSHA}${salted.toString('base64')}\n`
  for (const scheme of ['apr1', '1', '5', '6'])
    auth += `${scheme}:${(await output(['openssl', 'passwd', `-${scheme}`, 'secret'])).trim()}\n`
  await lab.secret('users', { auth })
  await Bun.write(join(lab.directory, 'users'), auth)
})

afterAll(() => {
  pods.dispose()
  return lab?.close()
})

test.each(groups.map((group) => [group.settings, group] as const))(
  'with the settings %j',
  async (settings, { cases, preamble }) => {
    const { directory } = lab
    const hosts = Object.fromEntries(Object.entries(cases).map(([name, [sketches]]) => [`${name}.test`, sketches]))
    const stored = lab.client.resource(ingresses, 'default')
    await Promise.all((await stored.list()).items.map(({ metadata }) => stored.delete(metadata!.name!)))
    await lab.configMap('kube-system/skein-ingress', settings)
    await Promise.all(
      Object.entries(hosts).flatMap(([host, sketches]) =>
        sketches.map((sketch, at) => lab.ingress(`${host}-${at}`, { ...sketch, host })),
      ),
    )
    expect(lab.watch.proxy!.warnings.filter(({ code }) => code !== 'ingress-route-closed')).toEqual([])
    const [file, log] = [join(directory, 'nginx.conf'), join(directory, 'nginx.log')]
    await Bun.write(file, nginxConfiguration(hosts, { directory, endpoints, configMaps, settings }))
    const command = ['nsenter', `--net=/run/netns/${lab.other.name}`, 'nginx', '-e', log, '-c', file]
    await output([...command, '-t'])
    await using _nginx = Bun.spawn(command)
    await until(
      'nginx listens',
      async () => (await observe(otherAddress, { host: 'none', path: '/', preamble })).status === '404',
    )
    const unexplained: string[] = []
    for (const [name, [, ...own]] of Object.entries(cases)) {
      for (const given of [...commonRequests, ...own]) {
        const request = typeof given === 'string' ? { path: given } : given
        unexplained.push(
          ...(await comparison.send({
            host: `${name}.test`,
            path: '/',
            tls: clients[request.client ?? ''],
            preamble,
            ...request,
          })),
        )
      }
    }
    expect(unexplained).toEqual([])
    expect(lab.complaints).toEqual([])
  },
)

test('every documented difference still exists', () => {
  const sets = groups.flatMap(({ cases }) => Object.keys(cases)).length
  console.log(
    `${comparison.requests} requests over ${sets} annotation sets, ${comparison.equal} without any difference`,
  )
  for (const [{ text }, count] of comparison.explained) console.log(count, text)
  expect(differences.filter((one) => !comparison.explained.has(one))).toEqual([])
})
