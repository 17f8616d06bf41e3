using StreamCoord.Partitions;

namespace StreamCoord.Client.Tests.Clusters;

/// <summary>Intercepts partition calls to block appends, or to fail calls before or after they run. Thread-safe.</summary>
internal sealed class PartitionGate : IIncomingGrainCallFilter
{
    private volatile TaskCompletionSource? _closed;
    private int _appends;
    private int _keyReads;

    /// <summary>Selects the fault for each append by its number. Null disables faults.</summary>
    public Func<int, AppendFault>? Faults { get; set; }

    /// <summary>The number of appends received.</summary>
    public int Appends => Volatile.Read(ref _appends);

    /// <summary>The number of requests for keys received.</summary>
    public int KeyReads => Volatile.Read(ref _keyReads);

    /// <summary>Runs before each append and its fault, and may wait. Null for nothing.</summary>
    public Func<AppendRequest, Task>? BeforeAppend { get; set; }

    /// <summary>Runs before each request for keys, and may wait. Null for nothing.</summary>
    public Func<Task>? BeforeKeyRead { get; set; }

    /// <summary>Starts blocking appends.</summary>
    public void Close() => _closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Unblocks appends.</summary>
    public void Open() => Interlocked.Exchange(ref _closed, null)?.TrySetResult();

    public async Task Invoke(IIncomingGrainCallContext context)
    {
        if (
            context.InterfaceMethod?.DeclaringType == typeof(IPartitionKeysGrain)
            && context.TargetId.Type.ToString() == IPartitionGrain.GrainType
        )
        {
            Interlocked.Increment(ref _keyReads);
            await (BeforeKeyRead?.Invoke() ?? Task.CompletedTask);
        }
        if (
            context.InterfaceMethod?.Name != nameof(IPartitionGrain.Append)
            || context.Request.GetArgument(0) is not AppendRequest { Term: null } request
        )
        {
            await context.Invoke();
            return;
        }
        int number = Interlocked.Increment(ref _appends);
        if (_closed is { } closed)
        {
            await closed.Task;
        }
        await (BeforeAppend?.Invoke(request) ?? Task.CompletedTask);
        AppendFault fault = Faults?.Invoke(number) ?? AppendFault.None;
        if (fault is AppendFault.LostRequest)
        {
            throw new TimeoutException("The request was lost.");
        }
        await context.Invoke();
        if (fault is AppendFault.LostAnswer)
        {
            throw new TimeoutException("The answer was lost.");
        }
        if (fault is AppendFault.NotLeader)
        {
            context.Result = AppendReply.Refused(ErrorCode.NotLeaderOrFollower, "The leader could not be reached.");
        }
    }
}
