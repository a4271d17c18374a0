/** Gives the converted objects to the ingress proxy's own planner, and asks where requests would go. */
import { expect, test } from 'bun:test'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { stepsOf } from '../../../network/ingress/model/model.ts'
import { createPlan } from '../../../network/ingress/plan/plan.ts'
import { storedObjects } from '../../../network/ingress/test/stored-objects.ts'
import { converted } from '../test/project.ts'

const hash = '%%apr1%%D584SsOc%%wKDXKKgcdb5NEq7HxZH1r/'
const auth = `http.middlewares.auth.basicauth.users=me:${hash}`
const router = (name: string, rule: string, ...options: string[]) =>
  [`rule=${rule.replaceAll("'", '`')}`, ...options].map((option) => `http.routers.${name}.${option}`)
const wide = router('site', "Host('a.test')")
const adminRule = "Host('a.test') && PathPrefix('/admin')"

function service(name: string, labels: string[], keys = ''): string {
  const all = labels.map((label) => `traefik.${label}`)
  return `  ${name}: { image: ${name}, restart: always, labels: ${JSON.stringify(all)}, ${keys} }\n`
}
const web = (...labels: string[]) => service('web', ['enable=true', ...labels])
const traefik = (flags: string[] | string, ports = '"80:80", "443:443"') =>
  `  proxy: { image: "traefik:v3", ports: [${ports}], volumes: ["/run/docker.sock:/s"], command: ${JSON.stringify(flags)} }\n`
const entryPoints = ['--entrypoints.web.address=:80', '--entryPoints.tls.address=:443']

function served(services: string, files: Record<string, string> = {}) {
  const { plan, findings } = converted(`services:\n${services}`, files)
  const { objects } = plan.routes!
  const stored = storedObjects([...objects, { kind: 'Namespace', metadata: { name: 'shop' } } as KubernetesObject])
  const facts = { nodeName: '', serviceCidr: '', hostAddresses: [], reservedPorts: [], nowMs: 0 }
  const { ports, problems } = createPlan(stored, { ...facts, unloadable: new Set() })
  /** A status, `redirect`, or the service with the checks on the way. */
  function at(url: string): string | number {
    const { protocol, host, pathname } = new URL(url)
    const isPlain = protocol === 'http:'
    const rules =
      ports
        .get(isPlain ? 80 : 443)
        ?.sites.get('nodes')
        ?.hosts.get(host)?.rules ?? []
    const rule = rules.find(({ path }) =>
      path.kind === 'exact' ? pathname === path.value : pathname.startsWith(path.value),
    )
    if (!rule) return 404
    const { to, treatment } = rule.targets[0]!
    const steps = stepsOf(treatment)
    if (isPlain && steps.some((step) => step.forcesTls || step.substitution?.redirect)) return 'redirect'
    if (typeof to === 'number') return to
    const checks = ['allowFrom', 'passwords', 'forwardAuth'].filter((key) =>
      steps.some((step) => Reflect.get(step, key)),
    )
    return [to.name.replace(/^shop\/|--\w+/g, ''), ...checks].join(' ')
  }
  const both = (place: string) => [at(`http://${place}`), at(`https://${place}`)]
  const said = findings.map(({ message }) => message).join('\n')
  expect(findings.filter(({ level }) => level === 'unsupported')).toEqual([])
  return { plan, objects, at, both, said, problems: problems.map(({ message }) => message) }
}

test('hosts, paths, ports and priorities', () => {
  const api = service('api', [
    'enable=true',
    ...router('api', "(Host('a.test') || Host('B.test')) && (PathPrefix('/api') || Path('/ping'))"),
    ...router('low', "Host('a.test') && PathPrefix('/old')", 'priority=1'),
    'http.services.api.loadbalancer.server.port=3000',
  ])
  const { at, problems } = served(web(...router('site', "Host('a.test', 'c.test')")) + api)
  const urls = ['a.test/', 'a.test/apis', 'b.test/ping', 'b.test/ping/x', 'a.test/old', 'c.test/api']
  expect(urls.map((url) => at(`http://${url}`))).toEqual(['web:80', 'api:3000', 'api:3000', 404, 'web:80', 'web:80'])
  expect(problems).toEqual([])
})

test('middlewares of a chain and of another service, with hashes only in a Secret', () => {
  const others = [
    'http.middlewares.lan.IPWhiteList.sourceRange=192.0.2.0/24, ::1',
    'http.middlewares.sso.forwardauth.address=http://login:9091/verify?a=1',
    'http.middlewares.h.headers.customResponseHeaders.X-Shop=1',
    'http.middlewares.h.headers.stsSeconds=60',
    'http.middlewares.h.headers.framedeny=true',
    'http.middlewares.cut.stripprefix.prefixes=/admin',
    'http.middlewares.zip.compress=true',
    'http.middlewares.all.chain.middlewares=lan,auth@docker,sso,h,cut,zip',
  ]
  const admin = router('admin', adminRule, 'middlewares=all', 'TLS.certResolver=le')
  const { both, plan, objects, problems } = served(web(...wide, ...admin) + service('login', [auth, ...others]))
  expect(both('a.test/admin')).toEqual(['redirect', 'web:80 allowFrom passwords forwardAuth'])
  expect(both('a.test/')).toEqual(['web:80', 404])
  expect(problems).toEqual([])
  expect(JSON.stringify(plan)).not.toContain('apr1')
  expect(objects.filter(({ kind }) => kind === 'NetworkPolicy')).toMatchObject(
    [80, 9091].map((port) => ({
      spec: { ingress: [{ from: [{ ipBlock: { cidr: '10.44.0.0/16' } }], ports: [{ port }] }] },
    })),
  )
})

test.each([
  ['auth@file', router('admin', adminRule, 'middlewares=auth@file')],
  ['digestauth', [...router('admin', adminRule, 'middlewares=m'), 'http.middlewares.m.digestauth.users=a:b:c']],
  ['write each $ as $$', [...router('admin', adminRule, 'middlewares=auth'), auth.replaceAll('%%', '%')]],
  ['basicauth.users', [...router('admin', adminRule, 'middlewares=m'), 'http.middlewares.m.basicauth.usersfile=/u']],
  ['ipstrategy', [...router('admin', adminRule, 'middlewares=m'), 'http.middlewares.m.ipallowlist.ipstrategy.depth=1']],
  ['sourcerange', [...router('admin', adminRule, 'middlewares=m'), 'http.middlewares.m.ipallowlist.sourcerange=']],
  ['contains itself', [...router('admin', adminRule, 'middlewares=m'), 'http.middlewares.m.chain.middlewares=m']],
  ['asks sso', [...router('admin', adminRule, 'middlewares=m'), 'http.middlewares.m.forwardauth.address=http://sso']],
  ['option middleware ', [...router('admin', adminRule, 'middleware=auth'), auth]],
  ['entry point vpn', router('admin', adminRule, 'entrypoints=vpn')],
  ['tls.options', router('admin', "Host('a.test') && Path('/x')", 'tls.options=mutual@file', 'priority=1')],
  ['clientip', router('admin', `${adminRule} && ClientIP('192.0.2.1')`)],
  ['!pathprefix', router('admin', "Host('a.test') && !PathPrefix('/public')")],
  ['pathprefix', router('admin', "Host('a.test') && PathPrefix('/{x:admin}')")],
  ['hostregexp', router('admin', "HostRegexp('^a.+') && PathPrefix('/admin')")],
  ['host()', router('admin', "Host('') && PathPrefix('/admin')")],
  ['malformed', router('admin', "Host('a.test') && PathPrefix('/admin'")],
  ['priority', router('admin', adminRule, 'priority=high')],
  ['auth@file', router('twin', "Host('a.test')", 'middlewares=auth@file')],
])('a wider router does not take the requests of one that is closed for %s', (reason, labels) => {
  const { both, said } = served(web(...wide, ...router('tls', "Host('a.test')", 'tls=true'), ...labels))
  expect(both('a.test/admin')).toEqual([503, 503])
  expect(said).toContain(reason)
})

test('a closed router leaves other paths open', () => {
  const { at } = served(web(...wide, ...router('admin', adminRule, 'middlewares=auth@file')))
  expect(at('http://a.test/')).toBe('web:80')
})

test.each([
  ['traefik.enable=true', service('web', wide)],
  ['', service('web', ['enable=false', ...wide])],
  ['misspelt', web(...wide, 'http.router.site.middlewares=auth')],
  ['has no rule', web(...wide, 'http.routers.sit.middlewares=auth', auth)],
  ['two values', web(...wide, 'http.routers.site.middlewares=', 'HTTP.routers.site.middlewares=auth', auth)],
  ['add Host()', web(...router('site', "PathPrefix('/')"))],
  ['TCP and UDP', web(...['rule=HostSNI(`*`)', 'tls=true'].map((one) => `tcp.routers.db.${one}`))],
  ['pod network', service('web', ['enable=true', ...wide], 'network_mode: host')],
  ['auth.digest', web('frontend.rule=Host:a.test', 'frontend.auth.digest.users=a:b:c')],
  [
    'entry point web',
    web(...router('a', "Host('a.test')", 'entrypoints=web')) + traefik(entryPoints, '"127.0.0.1:80:80"'),
  ],
  ['entry point', web(...wide) + traefik(['--entrypoints.web.address=192.0.2.1:80'])],
  ['crowdsec@file', web(...wide) + traefik([...entryPoints, '--entrypoints.web.http.middlewares=crowdsec@file'])],
  [
    'first@file',
    web(...wide, auth) +
      traefik([entryPoints[0]!, ...['first@file', 'auth'].map((one) => `--entrypoints.web.http.middlewares=${one}`)]),
  ],
  ['last@file', web(...wide, auth) + traefik(`${entryPoints[0]} --entrypoints.web.http.middlewares="auth, last@file"`)],
  ['cannot be read', web(...wide) + traefik(['--configFile=/missing.yml'])],
  ['constraints', web(...wide) + traefik(['--providers.docker.constraints=Label(`a`,`b`)'])],
  ['traefik.enable=true', service('web', wide) + traefik(['--providers.docker.exposedByDefault=false'])],
])('no route: %s', (reason, services) => {
  const { objects, said } = served(services)
  expect(objects).toEqual([])
  expect(said).toContain(reason)
})

test('a router without entry points is no way around a protected one', () => {
  const redirect = [
    ...router('plain', "Host('a.test') && Path('/')", 'middlewares=up'),
    'http.middlewares.up.redirectscheme.scheme=https',
  ]
  const { both } = served(web(...redirect, ...router('tls', "Host('a.test')", 'tls=true', 'middlewares=auth'), auth))
  expect(both('a.test/')).toEqual(['redirect', 'web:80 passwords'])
  const other = served(
    web(
      ...router('site', "Host('a.test')", 'entrypoints=https'),
      ...router('admin', adminRule, 'middlewares=auth'),
      auth,
    ),
  )
  expect(other.both('a.test/admin')).toEqual(['web:80 passwords', 'web:80 passwords'])
})

test.each([
  ['web', wide, 404],
  ['web', router('site', "Host('a.test')", 'entrypoints=web'), 404],
  ['web,web-secure', router('site', "Host('a.test')", 'tls=true'), 503],
])('HTTPS is no way around a protected router at %s', (names, other, status) => {
  const admin = router('admin', adminRule, `entrypoints=${names}`, 'middlewares=auth')
  expect(served(web(...other, ...admin, auth)).both('a.test/admin')).toEqual(['web:80 passwords', status])
})

test("the project's Traefik is replaced, and its configuration file applies", () => {
  const file = `entryPoints:
  plain: { address: ":8000", http: { redirections: { entryPoint: { to: tls } } } }
  tls: { address: ":8443", http: { middlewares: [auth@docker], tls: { certResolver: le } } }
providers: { docker: }`
  const proxy = `  proxy: { image: traefik, ports: ["80:8000", "443:8443"], volumes: ["./traefik.yml:/etc/traefik/traefik.yml"], labels: ["traefik.${auth}"] }`
  const { plan, both, objects } = served(service('web', wide, 'depends_on: [proxy]') + proxy, { 'traefik.yml': file })
  expect(plan.services).toMatchObject([{ name: 'web', dependencies: [] }])
  expect(both('a.test/')).toEqual(['redirect', 'web:80 passwords'])
  expect(JSON.stringify(objects)).toContain('certresolver":"le"')
})

test('a redirect for all hosts applies only to those of the project', () => {
  const all = router('all', "HostRegexp('{host:.+}')", 'entrypoints=web', 'service=noop@internal', 'middlewares=up')
  const { both, at, problems } = served(web(...wide, ...all, 'http.middlewares.up.redirectscheme.scheme=https'))
  expect([...both('a.test/'), at('http://b.test/'), ...problems]).toEqual(['redirect', 'web:80', 404])
})

test('the labels of Traefik 1, with segments', () => {
  const segments = ['site.frontend.rule=Host:a.test,b.test', 'admin.frontend.rule=Host:a.test;PathPrefixStrip:/admin']
  const { at, problems } = served(web(...segments, 'port=81', 'admin.port=82', `admin.frontend.auth.basic=me:${hash}`))
  expect([at('http://b.test/'), at('https://a.test/admin'), ...problems]).toEqual(['web:81', 'web:82 passwords'])
})

test('labels under deploy, as a list or a map', () => {
  for (const labels of [
    '[traefik.enable=true, "traefik.http.routers.a.rule=Host(`a.test`)"]',
    '{ Traefik.Enable: true, traefik.http.routers.a.rule: Host(`a.test`) }',
  ])
    expect(served(`  web: { image: web, deploy: { labels: ${labels} } }`).at('http://a.test/')).toBe('web:80')
})
