using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Sends watch events to client processes. Events for the connections of one process are batched into one call. Thread-safe.
/// </summary>
/// <remarks>Calls do not wait for earlier calls, so a slow call delays only the connections in it.</remarks>
internal sealed class ConnectionEventCalls
{
    private const int ConnectionsPerCall = 10_000;

    private readonly Lock _lock = new();

    // The open batch of each process. _lock guards the map and these batches; a batch is removed before it is sent.
    private readonly Dictionary<IConnectionsObserver, Call> _gathering = [];

    /// <summary>
    /// Sends events to a connection. Completes when its process has received them; fails if the process does not respond.
    /// </summary>
    public Task NotifyAsync(IConnectionsObserver process, ConnectionEvents events)
    {
        Call? call;
        bool isNew;
        lock (_lock)
        {
            isNew = !_gathering.TryGetValue(process, out call) || call.Events.Count == ConnectionsPerCall;
            if (isNew)
            {
                _gathering[process] = call = new Call(process);
            }
            call!.Events.Add(events);
        }
        if (isNew)
        {
            // Use the global queue, so that work already queued for other connections can join this batch.
            ThreadPool.UnsafeQueueUserWorkItem(
                static work => _ = work.Calls.SendAsync(work.Call),
                (Calls: this, Call: call),
                preferLocal: false
            );
        }
        return call.Delivered.Task;
    }

    private async Task SendAsync(Call call)
    {
        lock (_lock)
        {
            if (_gathering.GetValueOrDefault(call.Process) == call)
            {
                _gathering.Remove(call.Process);
            }
        }
        try
        {
            await call.Process.OnEvents(call.Events).ConfigureAwait(false);
            call.Delivered.SetResult();
        }
#pragma warning disable CA1031 // After any failure, each connection must learn that it has lost an event.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            call.Delivered.SetException(failure);
        }
    }

    /// <summary>A batch of events for one process.</summary>
    private sealed class Call(IConnectionsObserver process)
    {
        public IConnectionsObserver Process => process;

        public List<ConnectionEvents> Events { get; } = [];

        public TaskCompletionSource Delivered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
