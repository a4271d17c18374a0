/** Rewrites the frontends of Traefik 1 as routers, services and middlewares. */
import type { Labels, Options } from './label-types.ts'

/** The first group is the name of a segment. */
export const frontendKey = /^(?:([^.]+)\.)??(frontend\..+|backend(?:\..+)?|port|protocol|weight|domain)$/

/** In the order in which Traefik 1 applies them. */
const middlewareOptions: [old: RegExp, option: string][] = [
  [/^frontend\.whitelist\.?sourcerange$/, 'ipallowlist.sourcerange'],
  [/^frontend\.redirect\.entrypoint$/, 'redirectscheme.scheme'],
  [/^frontend\.redirect\.(regex|replacement)$/, 'redirectregex.$1'],
  [/^frontend\.headers\.(.+)$/, 'headers.$1'],
  [/^frontend\.auth\.basic$/, 'basicauth.users'],
  [/^frontend\.auth\.(basic|forward)\.(.+)$/, '$1auth.$2'],
]

const serviceOptions = new Map([
  ['port', 'loadbalancer.server.port'],
  ['protocol', 'loadbalancer.server.scheme'],
  ['frontend.passhostheader', 'loadbalancer.passhostheader'],
])

export function addFrontends(service: string, old: Options, labels: Labels): void {
  const parts = [...old].map(([path, value]) => {
    const [, segment = '', key = ''] = frontendKey.exec(path)!
    return { segment, key, value }
  })
  const segments = new Set(parts.flatMap(({ segment }) => segment || []))
  const own = (name: string) =>
    parts.flatMap(({ segment, key, value }) => (segment === name ? [[key, value] as const] : []))
  // Labels without a segment are the defaults of all segments.
  for (const segment of segments.size > 0 ? segments : [''])
    addFrontend(
      (segment ? `${service}-${segment}` : service).toLowerCase(),
      new Map([...own(''), ...own(segment)]),
      labels,
    )
}

function addFrontend(name: string, old: Options, labels: Labels): void {
  const [router, service]: [Options, Options] = [new Map(), new Map()]
  const steps = new Map<string, Options>()
  const addStep = (option: string, value: string) => {
    const step = `${name}-${option.split('.')[0]}`
    steps.set(step, (steps.get(step) ?? new Map()).set(option, value))
  }
  for (const [pattern, option] of middlewareOptions)
    for (const [key, value] of old) {
      if (!pattern.test(key)) continue
      addStep(key.replace(pattern, option), option === 'redirectscheme.scheme' ? 'https' : value)
      old.delete(key)
    }
  for (const type of ['redirectscheme', 'redirectregex'])
    if (steps.has(`${name}-${type}`)) addStep(`${type}.permanent`, old.get('frontend.redirect.permanent') ?? 'false')
  old.delete('frontend.redirect.permanent')
  for (const [key, value] of old) {
    if (serviceOptions.has(key)) service.set(serviceOptions.get(key)!, value)
    else if (key.startsWith('frontend.')) router.set(key.slice('frontend.'.length), value)
    else labels.notes.push(`traefik.${key} has no effect`)
  }
  const rule = router.get('rule') ?? ''
  const matchers = rule.split(';').flatMap((part) => {
    const [, matcher, values = ''] = /^\s*(\w*):?(.*)$/s.exec(part)!
    if (matcher === 'AddPrefix') addStep('addprefix.prefix', values.trim())
    if (matcher === 'AddPrefix' || part.trim() === '') return []
    if (/^Path(?:Prefix)?Strip$/.test(matcher!)) addStep('stripprefix.prefixes', values)
    const quoted = values.split(',').map((value) => JSON.stringify(value.trim()))
    return `${matcher!.replace(/Strip$/, '')}(${quoted})`
  })
  if (!Number(router.get('priority'))) router.set('priority', String(rule.length))
  router.set('rule', matchers.join(' && ')).set('service', name)
  router.set('middlewares', [...steps.keys()].join())
  labels.routers.set(name, router)
  labels.services.set(name, service)
  for (const [step, options] of steps) labels.middlewares.set(step, options)
}
