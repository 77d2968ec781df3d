// Runs before the console's own scripts. It notes the page's calls, and makes chosen ones fail.
(() => {
  const send = fetch;
  const later = setTimeout;
  const FIRST_RETRY_MS = 600;
  const faults = { calls: [], pending: 0, hurries: false };
  let armed = null;
  let isPaused = false;

  const isChange = (path, { method, headers, body }) =>
    method !== 'GET' &&
    !headers['x-amz-target'] &&
    !/(^|&)Action=Describe/.test(body) &&
    !/\/(recovery-point-files?|owner-usage)$/.test(path);

  const cut = () => Promise.reject(new TypeError('Failed to fetch'));
  const KINDS = {
    refused: async () => new Response('{"ErrorCode": "AccessDeniedException", "Message": "Injected."}', { status: 403 }),
    cut,
    lost: (request, call) => send(...request).then(({ status }) => Object.assign(call, { status })).then(cut),
    held: (request) => new Promise((go) => (faults.release = go)).then(() => send(...request)),
  };

  // A cut lasts, and the other faults hit one call.
  function faultOf(call) {
    if (!armed) return null;
    const { kind, at } = armed;
    if (at === 'change' ? !call.isChange : faults.calls.length < at) return null;
    if (kind !== 'cut') armed = null;
    return KINDS[kind];
  }

  globalThis.fetch = async (path, options) => {
    const call = { text: `${options.method} ${path} ${options.body ?? ''}`, isChange: isChange(path, options) };
    faults.calls.push(call);
    const fault = faultOf(call);
    call.failed = Boolean(fault);
    ++faults.pending;
    try {
      const response = await (fault ? fault([path, options], call) : send(path, options));
      call.status = response.status;
      await response.clone().arrayBuffer();
      return response;
    } finally {
      --faults.pending;
    }
  };

  globalThis.setTimeout = (work, ms) => later(work, faults.hurries && ms >= FIRST_RETRY_MS ? 10 : ms);
  Object.defineProperty(globalThis.document, 'hidden', { get: () => isPaused });

  /** `at` is the number of a call from now on, or 'change' for the first change. */
  faults.arm = (kind, at) => {
    faults.calls = [];
    armed = kind && { kind, at };
  };

  /** A hidden page does not poll, so all calls are then those of the open dialog. */
  faults.pause = (on) => {
    isPaused = on;
    globalThis.document.dispatchEvent(new Event('visibilitychange'));
  };

  /** Until the page has drawn all answers, and their drawing has led to no further call. */
  faults.settle = async () => {
    for (let calm = 0; calm < 3; ) {
      await new Promise((done) => globalThis.requestAnimationFrame(() => later(done)));
      calm = faults.pending > 0 ? 0 : calm + 1;
    }
  };

  globalThis.faults = faults;
})();
