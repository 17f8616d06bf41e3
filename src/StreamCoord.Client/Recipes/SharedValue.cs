using System.Runtime.CompilerServices;
using System.Text.Json;
using StreamCoord.Client.Objects;
using StreamCoord.ZNodes;

namespace StreamCoord.Client.Recipes;

/// <summary>
/// One value that many processes read and change, as JSON in a znode with camel-case names. Safe for concurrent use.
/// </summary>
/// <typeparam name="T">The value's type. Null means that no value has been set.</typeparam>
/// <param name="session">The session.</param>
/// <param name="path">The value's path. Created by the first update.</param>
public sealed class SharedValue<T>(ZNodeSession session, string path)
{
    /// <summary>Reads the value.</summary>
    /// <exception cref="ZNodeException">The request was rejected, or the session has ended.</exception>
    /// <exception cref="FormatException">The znode's data is not valid JSON for the type.</exception>
    public async Task<T?> GetAsync(CancellationToken cancellationToken = default) =>
        (await ReadOnceAsync(changed: null, cancellationToken).ConfigureAwait(false)).Value;

    /// <summary>Updates the value with compare-and-set, retrying on conflict.</summary>
    /// <param name="change">Computes the new value from the current one. May be called several times; one result is stored.</param>
    /// <param name="cancellationToken">Cancels the wait. The value may still be changed.</param>
    /// <returns>The new value.</returns>
    /// <exception cref="ZNodeException">
    /// The request was rejected, or its outcome is unknown (<see cref="ZNodeError.ConnectionLoss"/>).
    /// </exception>
    /// <exception cref="FormatException">The znode's data is not valid JSON for the type.</exception>
    /// <exception cref="NotSupportedException">The new value would not come back from JSON as it is. It was not stored.</exception>
    public async Task<T> UpdateAsync(Func<T?, T> change, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            (T? value, int? version) = await ReadOnceAsync(changed: null, cancellationToken).ConfigureAwait(false);
            if (version is null)
            {
                await session.EnsurePathAsync(path, cancellationToken).ConfigureAwait(false);
                continue;
            }
            T changed = change(value);
            try
            {
                await session.SetAsync(path, ObjectJson.Web.Write(changed), version.Value, cancellationToken).ConfigureAwait(false);
                return changed;
            }
            catch (ZNodeException failure) when (failure.Error is ZNodeError.BadVersion or ZNodeError.NoNode)
            {
                // Another client changed the value first. Retry.
            }
        }
    }

    /// <summary>
    /// Yields the current value, then the value after each change. A slow reader skips intermediate values but always gets the latest.
    /// </summary>
    /// <exception cref="ZNodeException">The request was rejected, or the session has ended.</exception>
    /// <exception cref="FormatException">The znode's data is not valid JSON for the type.</exception>
    public async IAsyncEnumerable<T?> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        while (true)
        {
            var changed = new Wake(session);
            (T? value, int? version) = await ReadOnceAsync(changed.Signal, cancellationToken).ConfigureAwait(false);
            if (version is null && await session.ExistsAsync(path, changed.Signal, cancellationToken).ConfigureAwait(false) is not null)
            {
                continue; // Created between the two reads.
            }
            yield return value;
            await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    // The version is null if the znode does not exist.
    private async Task<(T? Value, int? Version)> ReadOnceAsync(Action<WatchEvent>? changed, CancellationToken cancellationToken)
    {
        ZNodeData data;
        try
        {
            data = await session.GetAsync(path, changed, cancellationToken).ConfigureAwait(false);
        }
        catch (ZNodeException failure) when (failure.Error == ZNodeError.NoNode)
        {
            return (default, null);
        }
        try
        {
            return (data.Data is { Length: > 0 } json ? ObjectJson.Web.Read<T>(json.Span) : default, data.Stat.Version);
        }
        catch (JsonException failure)
        {
            throw new FormatException(
                $"The znode {path} holds '{data.Text}', which is not valid JSON for {typeof(T).Name}. Use another path for the value.",
                failure
            );
        }
    }
}
