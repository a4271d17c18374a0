import { Option } from 'commander'

/** kubectl's `-A`. It changes nothing, because all namespaces are the default. */
export function allNamespacesOption(): Option {
  return new Option('-A, --all-namespaces', 'include all namespaces (the default)').conflicts('namespace')
}

/** Turns kubectl's form `deployment web api` into `deployment/web deployment/api`. */
export function objectsIn(args: string[]): string[] {
  const [kind, ...names] = args
  const isKindAndNames = names.length > 0 && args.every((word) => !word.includes('/') && !word.startsWith('-'))
  return isKindAndNames ? names.map((name) => `${kind}/${name}`) : args
}
