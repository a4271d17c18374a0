/** How strict a namespace is with its pods. Source: k8s.io/pod-security-admission/api/helpers.go. */
const levels = ['privileged', 'baseline', 'restricted'] as const

export type Level = (typeof levels)[number]

export interface LevelAndVersion {
  level: Level
  /** Of Kubernetes 1.x, whose rules hold; Infinity: the latest. */
  minor: number
}

/** What pods are refused for, what is written to the log, and what who writes them is warned of. */
export interface Policy {
  enforce: LevelAndVersion
  audit: LevelAndVersion
  warn: LevelAndVersion
}

const free: LevelAndVersion = { level: 'privileged', minor: Number.POSITIVE_INFINITY }
export const privilegedPolicy: Policy = { enforce: free, audit: free, warn: free }

export function isFullyPrivileged({ enforce, audit, warn }: Policy): boolean {
  return enforce.level === 'privileged' && audit.level === 'privileged' && warn.level === 'privileged'
}

export const prefix = 'pod-security.kubernetes.io/'

export function isStricter(one: Level, other: Level): boolean {
  return levels.indexOf(one) > levels.indexOf(other)
}

/**
 * New labels are checked; of an older release there may be others. Who meant to enforce something is taken to have
 * meant the strictest, and for a warning nothing.
 */
export function policyOf(labels: Record<string, string> | undefined, defaults: Policy): Policy {
  if (!labels || !Object.keys(labels).some((key) => key.startsWith(prefix))) return defaults
  const read = (mode: keyof Policy, otherwise: Level): LevelAndVersion => {
    const level = labels[prefix + mode]
    const version = labels[`${prefix}${mode}-version`]
    const known = levels.find((name) => name === level)
    return {
      level: level === undefined ? defaults[mode].level : (known ?? otherwise),
      minor: version === undefined ? defaults[mode].minor : minorOf(version),
    }
  }
  const policy: Policy = {
    enforce: read('enforce', 'restricted'),
    audit: read('audit', 'privileged'),
    warn: read('warn', 'privileged'),
  }
  const enforced = levels.find((name) => name === labels[`${prefix}enforce`])
  if (labels[`${prefix}warn`] === undefined && enforced && isStricter(enforced, policy.warn.level)) {
    const isOfItsOwn = labels[`${prefix}warn-version`] !== undefined
    policy.warn = { level: enforced, minor: isOfItsOwn ? policy.warn.minor : policy.enforce.minor }
  }
  return policy
}

const release = /^v1\.(0|[1-9]\d*)$/

export function isLevel(text: unknown): text is Level {
  return levels.some((level) => level === text)
}

export function isVersion(text: unknown): text is string {
  return typeof text === 'string' && (text === 'latest' || release.test(text))
}

function minorOf(version: string): number {
  const [, minor] = release.exec(version) ?? []
  return minor === undefined ? Number.POSITIVE_INFINITY : Number(minor)
}

/** `baseline:v1.34`, `restricted:latest`. */
export function nameOf({ level, minor }: LevelAndVersion): string {
  return `${level}:${Number.isFinite(minor) ? `v1.${minor}` : 'latest'}`
}

/** What the labels of a namespace ask for: `enforce=baseline:latest, warn=restricted:latest`. */
export function labelledModes(labels: Record<string, string> | undefined, policy: Policy): string {
  return (['enforce', 'audit', 'warn'] as const)
    .filter((mode) => labels?.[prefix + mode] !== undefined || labels?.[`${prefix}${mode}-version`] !== undefined)
    .filter((mode) => policy[mode].level !== 'privileged')
    .map((mode) => `${mode}=${nameOf(policy[mode])}`)
    .join(', ')
}
