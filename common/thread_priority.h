// What a thread asks of the kernel's scheduler. Both calls concern the calling thread, and threads
// that it starts afterwards. Where the kernel refuses, the thread stays as it is.
#pragma once

namespace openefs {

// For a thread that many clients' small requests pass. It gets no more processor time than before,
// but when it wakes it interrupts a thread that computes for long. Linux did that by itself up to
// 6.5, and does it for a thread with a shorter time slice since 6.12 (sched_setattr(2)).
void RunPromptly();

// For a thread that computes for long. It interrupts no other thread, and weighs a fifth of one.
void RunInBackground();

}  // namespace openefs
