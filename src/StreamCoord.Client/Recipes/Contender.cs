using System.Text;
using StreamCoord.Client.Coordination;
using StreamCoord.ZNodes;

namespace StreamCoord.Client.Recipes;

/// <summary>
/// One entry in a queue of sequential ephemeral znodes, named as in kazoo: <c>{32 hexadecimal digits}{kind}{counter}</c>, with the
/// identifier as data. Each contender watches only its predecessor, which avoids the herd effect. Not safe for concurrent use.
/// </summary>
/// <param name="session">The session that owns the znode.</param>
/// <param name="path">The parent path of the queue.</param>
/// <param name="kind">The kind of contender, such as <c>__lock__</c>.</param>
/// <param name="rivals">The kinds that it waits for.</param>
/// <param name="identifier">The name shown in the list of contenders.</param>
internal sealed class Contender(ZNodeSession session, string path, string kind, string[] rivals, string identifier) : IPlace
{
    private const int CounterDigits = 10;

    private readonly string _prefix = $"{session.NewId():N}{kind}";
    private string? _own;

    /// <inheritdoc/>
    public async Task<(string Path, Zxid Czxid)> AwaitTurnAsync(Action<WatchEvent> changed, CancellationToken cancellationToken)
    {
        try
        {
            _own = await EnterAsync(cancellationToken).ConfigureAwait(false);
            while (true)
            {
                IReadOnlyList<string> line = await ReadLineAsync(cancellationToken).ConfigureAwait(false);
                if (!line.Contains(_own))
                {
                    // Another client deleted our znode, so enqueue again.
                    _own = null;
                    _own = await EnterAsync(cancellationToken).ConfigureAwait(false);
                }
                else if (FindBefore(_own, line) is { } before)
                {
                    await AwaitChangeAsync($"{path}/{before}", cancellationToken).ConfigureAwait(false);
                }
                else if (await session.ExistsAsync($"{path}/{_own}", changed, cancellationToken).ConfigureAwait(false) is { } stat)
                {
                    return ($"{path}/{_own}", stat.Czxid);
                }
            }
        }
        catch
        {
            await LeaveAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <inheritdoc/>
    public async Task LeaveAsync()
    {
        try
        {
            if ((_own ?? await FindOwnAsync(CancellationToken.None).ConfigureAwait(false)) is { } own)
            {
                await session.EnsureDeletedAsync($"{path}/{own}").ConfigureAwait(false);
            }
        }
        catch (ZNodeException failure) when (failure.Error is ZNodeError.NoNode or ZNodeError.SessionExpired)
        {
            // The znode is already gone.
        }
    }

    /// <summary>Lists the contenders' identifiers in queue order.</summary>
    public static Task<IReadOnlyList<string>> ListAsync(
        ZNodeSession session,
        string path,
        string[] kinds,
        CancellationToken cancellationToken
    ) =>
        ChildTexts.ListAsync(
            session,
            path,
            names => names.Where(name => IsOf(name, kinds)).OrderBy(CounterOf, StringComparer.Ordinal),
            changed: null,
            cancellationToken
        );

    private static bool IsOf(string name, string[] kinds) =>
        name.Length > CounterDigits && Array.Exists(kinds, kind => name.AsSpan(0, name.Length - CounterDigits).EndsWith(kind));

    private static string CounterOf(string name) => name[^CounterDigits..];

    private async Task<string> EnterAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                (string created, _) = await session
                    .CreateAsync(
                        $"{path}/{_prefix}",
                        Encoding.UTF8.GetBytes(identifier),
                        CreateMode.EphemeralSequential,
                        cancellationToken: cancellationToken
                    )
                    .ConfigureAwait(false);
                return created[(path.Length + 1)..];
            }
            catch (ZNodeException failure) when (failure.Error == ZNodeError.NoNode)
            {
                await session.EnsurePathAsync(path, cancellationToken).ConfigureAwait(false);
            }
            catch (ZNodeException failure) when (ZNodeErrors.IsUnknown(failure.Error))
            {
                if (await FindOwnAsync(cancellationToken).ConfigureAwait(false) is { } own)
                {
                    return own;
                }
            }
        }
    }

    // If the create response was lost, the GUID prefix identifies our znode.
    private async Task<string?> FindOwnAsync(CancellationToken cancellationToken)
    {
        await session.SyncAsync(cancellationToken).ConfigureAwait(false);
        return (await ReadLineAsync(cancellationToken).ConfigureAwait(false)).FirstOrDefault(name =>
            name.StartsWith(_prefix, StringComparison.Ordinal)
        );
    }

    // The path may be missing: it is created when a first create fails, and others may delete it.
    private async Task<IReadOnlyList<string>> ReadLineAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await session.GetChildrenAsync(path, cancellationToken: cancellationToken).ConfigureAwait(false);
        }
        catch (ZNodeException failure) when (failure.Error == ZNodeError.NoNode)
        {
            return [];
        }
    }

    private string? FindBefore(string own, IReadOnlyList<string> line) =>
        line.Where(name => IsOf(name, rivals) && string.CompareOrdinal(CounterOf(name), CounterOf(own)) < 0)
            .MaxBy(CounterOf, StringComparer.Ordinal);

    private async Task AwaitChangeAsync(string before, CancellationToken cancellationToken)
    {
        var changed = new Wake(session);
        try
        {
            await session.GetAsync(before, changed.Signal, cancellationToken).ConfigureAwait(false);
        }
        catch (ZNodeException failure) when (failure.Error == ZNodeError.NoNode)
        {
            return;
        }
        await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
    }
}
