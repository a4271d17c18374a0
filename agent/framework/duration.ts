const unitsMs: Record<string, number> = { s: 1000, m: 60_000, h: 3600_000, d: 24 * 3600_000 }

/** Parses `90s`, `30m`, `24h` or `7d` into milliseconds. Returns undefined for any other form. */
export function durationMs(text: string): number | undefined {
  const [, number, unit] = /^(\d+)([smhd])$/.exec(text) ?? []
  return number === undefined ? undefined : Number(number) * unitsMs[unit!]!
}
