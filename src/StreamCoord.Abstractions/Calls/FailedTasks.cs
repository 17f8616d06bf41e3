namespace StreamCoord;

/// <summary>For code that keeps a task as the cache of its result. Stateless.</summary>
internal static class FailedTasks
{
    extension(Task task)
    {
        /// <summary>
        /// True if the task has ended without a result. A timeout, or another silo that stops, can throw an
        /// <see cref="OperationCanceledException"/>. The task then counts as cancelled, and <see cref="Task.IsFaulted"/> is false.
        /// </summary>
        public bool HasFailed => task.IsFaulted || task.IsCanceled;
    }
}
