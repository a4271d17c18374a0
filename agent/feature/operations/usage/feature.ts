import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Serves the last 24 hours of CPU, memory, disk and network usage, for the dashboard's graphs. */
export const usage = defineFeature({
  name: 'usage',
  commands: [
    {
      name: 'usage',
      summary: 'show CPU, memory, disk and network usage of the last 24 hours',
      load: () => import('./command.ts'),
    },
  ],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})

/** Starts after the worker, whose counters it reads. */
export const usageRecorder = defineFeature({
  name: 'usage-recorder',
  load: async () => ({ start: (await import('./start.ts')).startRecording }),
  edge: 'same',
})
