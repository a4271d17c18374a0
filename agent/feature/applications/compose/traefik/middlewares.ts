/** Turns the middlewares of labels into the specs of Middleware objects. The ingress proxy's catalogue says what it enforces. */
import { isRange } from '../../../../../api/schema/warning/ingress-access.ts'
import { attempt, middlewareCatalogue, passwordFile } from '../../../network/ingress/index.ts'
import { type Backend, portIn } from './backends.ts'
import { type Container, flagIn, listIn, localName, Obstacle, type Options } from './labels.ts'

type Values = Record<string, unknown>

export interface Step {
  name: string
  /** Absent for a Middleware that the user has stored in the cluster. */
  type?: string
  values: Values
  /** The lines of a password file. */
  users?: string
  /** A forward authentication service in this project. `values.address` is then only the path and query. */
  authService?: Backend
}

const maxSteps = 24
const fields = new Map([...middlewareCatalogue].map(([path, { support }]) => [path.toLowerCase(), { path, support }]))
const types = new Map(
  [...middlewareCatalogue.keys()].map((path) => path.split('.')[0]!).map((type) => [type.toLowerCase(), type]),
)

const lists =
  /\.(?:prefixes|sourceRange|accessControl\w+(?:Headers|Methods|List|ListRegex)|auth\w+Headers|\w+ContentTypes)$|^stripPrefixRegex/
const numbers = /\.(?:stsSeconds|accessControlMaxAge|average|burst|amount|maxRequestBodyBytes|attempts)$/
const flags =
  /\.(?:permanent|accessControlAllowCredentials|addVaryHeader|sts(?:IncludeSubdomains|Preload)|forceSTSHeader|frameDeny|contentTypeNosniff|browserXssFilter|ssl\w*Redirect|removeHeader|preserve\w+|insecureSkipVerify|trustForwardHeader|requestHost)$/

/** Whether the step can refuse a client. */
export const restricts = ({ type }: Step): boolean => type === undefined || /Auth$|^ip/.test(type)

/** Resolves chains, and keeps the order. Throws Obstacle. */
export function stepsOf(references: string[], all: Container[], note: (message: string) => void): Step[] {
  let count = 0
  const resolve = (reference: string): Step[] => {
    if (++count > maxSteps)
      throw new Obstacle(`it has over ${maxSteps} middlewares, or a chain that contains itself; shorten it`)
    if (/^[\w.-]+@kubernetescrd$/.test(reference)) return [{ name: reference, values: {} }]
    const name = localName(reference) ?? ''
    const [options, ...others] = all.flatMap(({ labels }) => labels.middlewares.get(name) ?? [])
    if (!options)
      throw new Obstacle(
        `its middleware ${reference} is not defined in this project; define it in labels, and name it without a provider`,
      )
    if (others.some((other) => !Bun.deepEquals(other, options)))
      throw new Obstacle(`several services define its middleware ${name} differently; rename one`)
    if (options.size === 1 && options.has('chain.middlewares'))
      return listIn(options.get('chain.middlewares')).flatMap(resolve)
    return stepOf(name, options, all, note)
  }
  return references.flatMap(resolve)
}

function stepOf(name: string, options: Options, all: Container[], note: (message: string) => void): Step[] {
  const obstacle = (problem: string) => new Obstacle(`its middleware ${name} ${problem}`)
  const [written = '', ...others] = new Set([...options.keys()].map((key) => key.split('.')[0]!))
  if (others.length > 0) throw obstacle('has several types; give each type its own middleware')
  const type = types.get(written)
  const support = fields.get(written)?.support
  if (!type || support === 'closes' || type === 'chain')
    throw obstacle(`has the unsupported type ${written}; use basicauth, forwardauth or ipallowlist to restrict access`)
  if (support === 'ignored') {
    note(`ignores its middleware ${name}`)
    return []
  }
  const step: Step = { name, type, values: {} }
  for (const [key, text] of options) {
    const [, start = key, header] = /^(headers\.custom(?:request|response)headers)\.(\w[\w.-]*)$/.exec(key) ?? []
    const field = fields.get(start)
    if (key === written && flagIn(text)) continue
    if (key === 'basicauth.users') step.users = listIn(text).join('\n')
    else if (key === 'basicauth.usersfile')
      throw obstacle('reads a file of Traefik; put its lines into basicauth.users')
    else if (field?.support === 'ignored') note(`ignores the option ${key} of its middleware ${name}`)
    else if (field?.support !== 'supported' || /secret$|\.custom\w+headers$/.test(header ? '' : key))
      throw obstacle(`has the option ${key}, which is not supported and may restrict access; correct or remove it`)
    else {
      const value = typed(field.path, text)
      if (value === undefined) throw obstacle(`has an invalid value for ${key}; correct it`)
      const path = [...field.path.split('.').slice(1), ...(header ? [header] : [])]
      const [first = '', second] = path
      step.values[first] = second ? { ...(step.values[first] as Values), [second]: value } : value
    }
  }
  const ranges = (step.values.sourceRange ?? []) as string[]
  if (type.startsWith('ip') && !(ranges.length > 0 && ranges.every((range) => isRange(range.toLowerCase()))))
    throw obstacle('needs a sourcerange of addresses or ranges, such as 192.0.2.0/24')
  if (type === 'basicAuth') {
    const file = attempt(() =>
      passwordFile({ data: { users: Buffer.from(step.users ?? '').toString('base64') } }, 'traefik'),
    )
    const advice = 'create it with htpasswd -nB, and write each $ as $$'
    if (file instanceof Error) throw obstacle(`has no usable password hash; ${advice}`)
    if (file.remark) note(`refuses a user of its middleware ${name}, whose password hash is not usable; ${advice}`)
  }
  if (type === 'forwardAuth') {
    const url = URL.parse(String(step.values.address))
    if (!url || !/^https?:$/.test(url.protocol) || url.username)
      throw obstacle('needs an http or https address without a login')
    const container = all.find(({ names }) => names.includes(url.hostname))
    if (container) {
      const scheme = url.protocol.slice(0, -1)
      const port = portIn(url.port || (scheme === 'https' ? '443' : '80'))
      step.authService = { container: container.key, port, scheme, annotations: {} }
      step.values.address = url.pathname + url.search
    } else if (url.hostname.includes('.'))
      note(`responds with 503 until the proxy may connect to ${url.hostname}; skein ingress list shows what is missing`)
    else throw obstacle(`asks ${url.hostname}, which is not in this project; name its Service as NAME.NAMESPACE.svc`)
  }
  return [step]
}

function typed(path: string, text: string): unknown {
  if (lists.test(path)) return listIn(text)
  if (numbers.test(path)) return /^\d{1,15}$/.test(text) ? Number(text) : undefined
  return flags.test(path) ? flagIn(text) : text
}
