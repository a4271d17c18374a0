export const keyReportGroup = 'authentication.skein.local'

export const phaseTexts = {
  isolate: 'disconnecting the nodes that cannot be trusted',
  spread: 'distributing the new keys',
  switched: 'the new keys are in use, and the old keys are still valid',
  complete: 'the old keys are retired',
}

export const reasonTexts = { joined: 'joined since the break-in', unreachable: 'was unreachable' }

/** Times are RFC 3339. */
export interface KeyStatus {
  /** The number of the key set that this node signs with. */
  active: number
  created: string
  hasRecoveryKey: boolean
  encryptsSecrets: boolean
  /** The running or last rotation. */
  rotation?: {
    number: number
    phase: keyof typeof phaseTexts
    started: string
    retires?: string
    exposedSince?: string
  }
  nodes: { name: string; state: 'current' | 'behind' | 'quarantined'; reason?: keyof typeof reasonTexts }[]
  /** Clients that will lose access when the old keys are retired. */
  oldKeyUsers: string[]
  /** After an exposure: what Skein cannot repair. */
  manualSteps: ManualStep[]
}

export interface ManualStep {
  code: string
  text: string
  items: string[]
}
