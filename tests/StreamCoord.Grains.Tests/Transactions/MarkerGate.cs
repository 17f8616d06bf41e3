using StreamCoord.Grains.Transactions;
using StreamCoord.Partitions;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Tests.Transactions;

/// <summary>Holds transaction markers back until a request waits for them at the coordinator. Thread-safe.</summary>
internal sealed class MarkerGate : IIncomingGrainCallFilter
{
    private readonly TaskCompletionSource _open = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _opensAtEnter;
    private volatile bool _opensAfterDescribe;

    public void OpenAtNextEnter() => _opensAtEnter = true;

    /// <summary>Opens once the coordinator has described a transaction, so the caller sees the state before the markers.</summary>
    public void OpenAfterNextDescribe() => _opensAfterDescribe = true;

    public async Task Invoke(IIncomingGrainCallContext context)
    {
        await (context.MethodName == nameof(IPartitionGrain.WriteMarker) ? _open.Task : Task.CompletedTask);
        Task call = context.Invoke();
        if (_opensAtEnter && context is { Grain: LedTransactionGrain, MethodName: nameof(ITransactionGrain.Enter) })
        {
            _open.TrySetResult();
        }
        await call;
        if (_opensAfterDescribe && context is { Grain: LedTransactionGrain, MethodName: nameof(ITransactionGrain.Describe) })
        {
            _open.TrySetResult();
        }
    }
}
