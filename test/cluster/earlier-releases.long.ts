import { Recording } from '../fixtures/releases/recording.ts'
import { describeRecording, recordingsOfCi } from './earlier-releases.ts'

for (const recording of Recording.all()) if (!recordingsOfCi.includes(recording.name)) describeRecording(recording)
