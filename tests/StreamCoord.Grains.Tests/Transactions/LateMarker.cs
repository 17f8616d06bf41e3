using StreamCoord.Partitions;

namespace StreamCoord.Grains.Tests.Transactions;

/// <summary>Lets the call of the first transaction marker time out, and keeps the marker for a test to deliver. Thread-safe.</summary>
internal sealed class LateMarker : IIncomingGrainCallFilter
{
    private readonly TaskCompletionSource<ProducerMarker> _kept = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<ProducerMarker> Kept => _kept.Task;

    public Task Invoke(IIncomingGrainCallContext context) =>
        context.MethodName == nameof(IPartitionGrain.WriteMarker) && _kept.TrySetResult((ProducerMarker)context.Request.GetArgument(0)!)
            ? throw new TimeoutException("The marker is late.")
            : context.Invoke();
}
