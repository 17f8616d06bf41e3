namespace StreamCoord;

/// <summary>The one way to repeat a call until a deadline. Immutable.</summary>
/// <param name="Time">The clock.</param>
/// <param name="Deadline">
/// An attempt that begins later than this after the first one is the last. By default, so is one that times out by then.
/// </param>
/// <param name="PauseMs">The pause after the first attempt.</param>
/// <param name="PauseMsMax">Each pause is twice as long as the one before, up to this. By default, all are the same.</param>
internal readonly record struct Retry(TimeProvider Time, TimeSpan Deadline, int PauseMs, int PauseMsMax = 0)
{
    /// <summary>True in the client, which must not wait for its app's synchronization context. Grains keep their scheduler.</summary>
    public bool LeavesContext { get; init; }

    /// <summary>
    /// Repeats a call, and returns or throws the outcome of the last attempt. By choosing this method, the caller declares that the call
    /// may take effect twice, also after this has returned.
    /// </summary>
    /// <param name="call">Makes one attempt.</param>
    /// <param name="isRefusedForNow">Whether a response calls for another attempt. By default, none does.</param>
    /// <param name="mayPass">Whether an exception does. By default, <see cref="Failures.IsUnavailable"/> decides.</param>
    /// <param name="stop">Cancels a pause.</param>
    public async Task<T> IdempotentAsync<T>(
        Func<Task<T>> call,
        Func<T, bool>? isRefusedForNow = null,
        Func<Exception, bool>? mayPass = null,
        CancellationToken stop = default
    )
    {
        Backoff? backoff = null;
        long start = Time.GetTimestamp();
        while (true)
        {
            bool isLast = Time.GetElapsedTime(start) >= Deadline;
            try
            {
                T reply = await call().ConfigureAwait(!LeavesContext);
                if (isLast || isRefusedForNow?.Invoke(reply) != true)
                {
                    return reply;
                }
            }
            catch (Exception failure) when (!isLast && (mayPass?.Invoke(failure) ?? MayPass(failure, start)))
            {
                // The last attempt reports its own failure.
            }
            backoff ??= new Backoff(PauseMs, Math.Max(PauseMs, PauseMsMax));
            await backoff.WaitAsync(Time, stop).ConfigureAwait(!LeavesContext);
        }
    }

    // Another attempt would make the caller wait for a hung silo twice.
    private bool MayPass(Exception failure, long start) =>
        failure.IsUnavailable() && (failure is not TimeoutException || Time.GetElapsedTime(start) < Deadline);
}
