import type { Upstream } from '../model/model.ts'

/** What the rules of one backend need from the rest of the configuration. */
export interface RuleContext {
  /** A name for an ACL or variable that is unique in this backend. */
  unique(prefix: string): string
  /** The number of an unused stick counter. */
  counter(): number
  /** The name of a namespace's stick table. */
  table(namespace: string): string
  /** The name of the backend that takes subrequests to this upstream. */
  backend(upstream: Upstream): string
  /** Notes that a rule sets this header, so that its name gets capital letters. */
  spell(name: string): void
}
