const scales = {
  decimal: [' B', ' kB', ' MB', ' GB', ' TB'],
  binary: [' B', ' KiB', ' MiB', ' GiB', ' TiB'],
  /** As in a PVC's size. */
  quantity: ['', 'Ki', 'Mi', 'Gi', 'Ti'],
}

/** A rounded size for people to read, such as `2.0 GB`, `1.5 MiB` or `10Gi`. An unknown size is `-`. */
export function sizeText(bytes: number | undefined, scale: keyof typeof scales = 'decimal'): string {
  if (bytes === undefined) return '-'
  const base = scale === 'decimal' ? 1000 : 1024
  const power = scales[scale].findLastIndex((_, at) => at === 0 || bytes >= base ** at)
  const amount = (bytes / base ** power).toFixed(power === 0 ? 0 : 1)
  return `${scale === 'decimal' ? amount : Number(amount)}${scales[scale][power]}`
}
