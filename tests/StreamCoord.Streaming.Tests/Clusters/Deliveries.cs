using Orleans.Streaming.Diagnostics;
using StreamCoord.TestSupport;

namespace StreamCoord.Streaming.Tests.Clusters;

/// <summary>
/// Counts the deliveries of a stream that its pulling agent has finished. <see cref="Received"/> has an event before the agent has the
/// subscriber's reply, and a silo that stops in between delivers the event again. Thread-safe.
/// </summary>
internal sealed class Deliveries : IObserver<StreamingEvents.StreamingEvent>, IDisposable
{
    private readonly StreamId _stream;
    private readonly IDisposable _subscription;
    private readonly TaskCompletionSource _agentStopped = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Written only on the stream's pulling agent.
    private volatile StreamingEvents.StreamingEvent? _last;
    private int _replied;
    private volatile int _finished;

    public Deliveries(string streamNamespace, string key)
    {
        _stream = StreamId.Create(streamNamespace, key);
        _subscription = StreamingEvents.AllEvents.Subscribe(this);
    }

    /// <summary>Completes when the agent that made the last delivery has stopped. The provider must have one queue.</summary>
    public Task AgentStopped => _agentStopped.Task;

    /// <summary>Waits until the agent has moved its cursor past the given number of deliveries.</summary>
    public Task WaitForAsync(int count) => Poll.UntilAsync(() => _finished >= count);

    public void OnNext(StreamingEvents.StreamingEvent value)
    {
        if (value is StreamingEvents.MessageDelivered delivered && delivered.StreamId == _stream)
        {
            (_last, _replied) = (value, _replied + 1);
        }
        else if (value is StreamingEvents.ConsumerCursorDrained drained && drained.StreamId == _stream)
        {
            _finished = _replied;
        }
        else if (
            value is StreamingEvents.PullingAgentStopped
            && value.StreamProvider == _last?.StreamProvider
            && Equals(value.SiloAddress, _last.SiloAddress)
        )
        {
            _agentStopped.TrySetResult();
        }
    }

    public void OnError(Exception error) { }

    public void OnCompleted() { }

    public void Dispose() => _subscription.Dispose();
}
