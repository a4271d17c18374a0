import { portMappingConfigMap, SettingsSchema } from '../../../framework/settings.ts'
import type { Declaration } from '../../../framework/state/declaration.ts'
import { configMapSettings } from '../../../framework/state/objects.ts'

export const portMappingSchema = new SettingsSchema({
  keys: {
    enabled: {
      default: 'false',
      parse: (text, reject) =>
        text === 'true' || text === 'false' ? text === 'true' : reject('expected true or false'),
    },
  },
})

export const state = (): Declaration[] => [
  configMapSettings(portMappingConfigMap, portMappingSchema, {
    edge: 'all',
    about:
      'Configures [port mapping](../tasks/nat-traversal.md#port-mapping-pcp-nat-pmp-and-upnp). `skein port-mapping` writes this object.',
    // A new cluster would otherwise start with another value.
    exportedData: (data) => ({ enabled: 'false', ...data }),
    keys: { enabled: 'Whether nodes behind NAT ask their router to forward a port. A new cluster starts with `true`.' },
  }),
]
