// When automatic backups run, and how long they are kept. All file systems of an account share that.
import { several } from './format.js';
import { useLive } from './live.js';
import { DialogButton, EditDialog, Field, Problem } from './parts.js';
import { html } from './vendor/preact.js';

const REFRESH_MS = 10_000;
const COUNT = { type: 'number', min: 0 };
const FIELDS = {
  TimeOfDay: { label: 'Time of day', placeholder: '02:30', required: true },
  TimeZone: { label: 'Time zone', hint: 'Such as Europe/Berlin.', required: true },
  KeepDaily: { label: 'Days to keep every backup', ...COUNT, min: 1 },
  KeepWeekly: { label: "Weeks to keep Sunday's", ...COUNT },
  KeepMonthly: { label: "Months to keep a month's first", ...COUNT },
};

function ScheduleDialog({ api, reload, close }) {
  const read = async () => {
    const schedule = await api.backupSchedule();
    return Object.fromEntries(Object.keys(FIELDS).map((name) => [name, String(schedule[name] ?? '')]));
  };
  const save = (_, changes) => {
    const members = Object.entries(changes).map(([name, text]) => [name, FIELDS[name].type ? Number(text) : text.trim()]);
    return api.putBackupSchedule(Object.fromEntries(members)).then(reload);
  };
  const fields = (_, field) => [
    html`<p>This holds for all file systems with daily backups. Existing backups expire as before.</p>`,
    ...Object.entries(FIELDS).map(([name, look]) => html`<${Field} member=${name} ...${look} ...${field(name)} />`),
  ];
  return html`<${EditDialog} title="Change the backup schedule" ...${{ read, fields, save, close }} />`;
}

function scheduleText({ TimeOfDay: time, TimeZone: zone, KeepDaily: days, KeepWeekly: weeks, KeepMonthly: months }) {
  if (!time || !days) return 'Daily backups follow a plan that was edited through the AWS Backup API.';
  const longer = [weeks && `Sunday's for ${several(weeks, 'week')}`, months && `a month's first for ${several(months, 'month')}`];
  return `Daily backups run at ${time} (${zone}). ${[`Each is kept for ${several(days, 'day')}`, ...longer].filter(Boolean).join(', ')}.`;
}

export function BackupSchedule({ api }) {
  const { data, error, reload } = useLive(api.backupSchedule, () => REFRESH_MS, [api]);
  if (!data) return html`<${Problem} error=${error} />`;
  return html`<div class="facts">
    ${scheduleText(data)}
    <${DialogButton} label="Change" about="the backup schedule" dialog=${ScheduleDialog} ...${{ api, reload }} />
  </div>`;
}
