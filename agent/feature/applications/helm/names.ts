/** Apart from objects.ts, because admission needs them on every node. */

export const secretName = (chart: string): string => `helm-inputs-${chart}`

/** A Job's name has at most 63 characters. */
export function jobName(action: string, chart: string): string {
  const name = `helm-${action}-${chart}`
  return name.length <= 63 ? name : name.slice(0, 55) + Bun.SHA256.hash(chart, 'hex').slice(0, 8)
}
