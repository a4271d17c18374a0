import { CommandError } from '../../../../framework/command.ts'

/** Input that cannot be converted. `place` is a file and line, or a path such as `services.web.ports[0]`. */
export class ComposeError extends CommandError {
  constructor(place: string, problem: string) {
    super(`${place}: ${problem}`)
  }
}

export interface Finding {
  /** `unsupported` stops `skein up` unless the user allows it. */
  level: 'note' | 'unsupported'
  place: string
  message: string
}

/** Collects the settings that will not work as they do in Docker Compose. */
export class Findings {
  readonly #found = new Map<string, Finding>()

  add(level: Finding['level'], place: string, message: string): void {
    this.#found.set(`${place} ${message}`, { level, place, message })
  }

  list(): Finding[] {
    return [...this.#found.values()]
  }
}
