import { version } from '../../package.json'

/** What this build is. */
export interface Release {
  version: string
  /** The commit it was built from, with `-modified` for a dirty tree. `source` when run from source. */
  commit: string
  /** Version of the Bun runtime inside. */
  bun: string
  /** `linux-x64` or `linux-arm64`. */
  target: string
}

/** Set by `scripts/build`. */
declare const SKEIN_COMMIT: string
declare const SKEIN_CLIENT: boolean

/** The build for laptops, which cannot run a node or make Linux system calls. */
export const isClientBuild: boolean = typeof SKEIN_CLIENT === 'boolean' && SKEIN_CLIENT

export const release: Release = {
  version,
  commit: typeof SKEIN_COMMIT === 'string' ? SKEIN_COMMIT : 'source',
  bun: Bun.version,
  target: `${process.platform}-${process.arch}`,
}

/** Holds the pid of an upgrade's supervisor. Every release must recognise it, because the supervisor is of another release. */
export const supervisorVariable = 'SKEIN_UPGRADE_SUPERVISOR'

export const isOnTrial = process.env[supervisorVariable] !== undefined
