using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.ZNodes;

/// <summary>Batches operations into atomic multis. Not safe for concurrent use.</summary>
/// <param name="call">The command context.</param>
internal sealed class ZNodeBatch(Invocation call)
{
    /// <summary>The maximum number of operations per multi. A silo's default limit is ten times higher.</summary>
    public const int OperationsMax = 1_000;

    private const int BytesMax = 512 * 1024;

    private readonly List<MultiOp> _operations = [];
    private int _bytes;

    /// <summary>Adds an operation, sending the current batch first if it is full.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="bytes">The approximate size of its path and data.</param>
    public async Task AddAsync(MultiOp operation, int bytes)
    {
        if (_operations.Count == OperationsMax || (_operations.Count > 0 && _bytes + bytes > BytesMax))
        {
            await FlushAsync();
        }
        _operations.Add(operation);
        _bytes += bytes;
    }

    /// <summary>Sends the pending operations. Durable on completion.</summary>
    /// <exception cref="CliException">An operation was rejected, so this multi was not applied. The message names the path.</exception>
    public async Task FlushAsync()
    {
        if (_operations.Count == 0)
        {
            return;
        }
        try
        {
            await call.SendAsync(ZNodeApi.Multi(), ApiClient.Json(new MultiOps(_operations)));
        }
        catch (CliException refusal) when (refusal.FailedOperation is { } failed && failed < _operations.Count)
        {
            throw new CliException(refusal.ExitCode, $"{refusal.Message} (at {_operations[failed].Path})");
        }
        _operations.Clear();
        _bytes = 0;
    }
}
