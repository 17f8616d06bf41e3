using System.Runtime.CompilerServices;
using System.Xml;
using Azure;
using Azure.Identity;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;
using StreamCoord.Grains.Backups;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Silo.Backups;

/// <summary>A container of Azure Blob Storage. An archive's upload holds one block. Failures are <see cref="IOException"/>s.</summary>
internal sealed class AzureStore(BlobContainerClient container, string prefix) : IBackupStore, IObjectLocks
{
    private const int BlocksMax = 50_000;
    private const int BlockBytesMin = 8 * 1024 * 1024;
    private const int BlockBytesMax = 256 * 1024 * 1024;
    private const int ChunkBytes = 256 * 1024;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredBackup>> ListAsync(CancellationToken stop) =>
        // An interrupted abort leaves an empty blob.
        await ListFolderAsync(StoredBackup.Prefix, stop)
            .Where(blob => blob.SizeBytes > 0)
            .Select(blob => StoredBackup.TryParse(blob.Key, blob.SizeBytes))
            .OfType<StoredBackup>()
            .ToListAsync(stop);

    /// <inheritdoc/>
    public async Task WriteAsync(string name, Stream content, long expectedBytes, CancellationToken stop)
    {
        BlockBlobClient blob = BlobOf(name);
        List<string> blocks = [];
        byte[] buffer = GC.AllocateUninitializedArray<byte>((int)Math.Clamp(expectedBytes / (BlocksMax / 4), BlockBytesMin, BlockBytesMax));
        // The first bytes are staged at once, because an abort fences only a write that has a block.
        while (
            await content.ReadAtLeastAsync(buffer, blocks is [] ? 1 : buffer.Length, throwOnEndOfStream: false, stop) is > 0 and var count
        )
        {
            if (blocks.Count == BlocksMax)
            {
                throw new IOException($"'{name}' needs more than the {BlocksMax} blocks of {buffer.Length} bytes that a blob can have.");
            }
            // Random, because all writers of one name share its staged blocks.
            blocks.Add(Convert.ToBase64String(Guid.NewGuid().ToByteArray()));
            await CallAsync(name, () => blob.StageBlockAsync(blocks[^1], new MemoryStream(buffer, 0, count), options: null, stop), stop);
        }
        await CallAsync(name, () => blob.CommitBlockListAsync(blocks, new CommitBlockListOptions(), stop), stop);
    }

    /// <inheritdoc/>
    public Task AbortAsync(string name, CancellationToken stop) => CallAsync(name, () => DiscardBlocksAsync(BlobOf(name), stop), stop);

    /// <inheritdoc/>
    public Task ReadAsync(string name, Stream output, Action<long, long> progress, CancellationToken stop) =>
        CallAsync(
            name,
            async () =>
            {
                // Each range has its own retries, and must come from the same version of the blob.
                await using Stream blob = await BlobOf(name)
                    .OpenReadAsync(new BlobOpenReadOptions(allowModifications: false) { BufferSize = BlockBytesMin }, stop);
                byte[] buffer = new byte[ChunkBytes];
                while (await blob.ReadAsync(buffer, stop) is > 0 and var count)
                {
                    await output.WriteAsync(buffer.AsMemory(0, count), stop);
                    progress(blob.Position, blob.Length);
                }
            },
            stop
        );

    /// <inheritdoc/>
    public Task PutAsync(string key, ArraySegment<byte> content, CancellationToken stop)
    {
        // In blocks, because the SDK's time limit covers a whole request.
        var bytes = new MemoryStream(content.Array!, content.Offset, content.Count, writable: false);
        return content.Count > BlockBytesMin
            ? WriteAsync(key, bytes, content.Count, stop)
            : CallAsync(key, () => BlobOf(key).UploadAsync(bytes, new BlobUploadOptions(), stop), stop);
    }

    /// <inheritdoc/>
    public Task GetAsync(string key, long position, Memory<byte> target, CancellationToken stop) =>
        target.IsEmpty ? Task.CompletedTask : CallAsync(key, () => DownloadAsync(key, position, target, stop), stop);

    /// <inheritdoc/>
    public async IAsyncEnumerable<(string Key, long SizeBytes)> ListFolderAsync(
        string folder,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        string? next = null;
        do
        {
            List<(string, long)> page = [];
            await CallAsync(folder, async () => next = await ListPageAsync(folder, next, page, stop), stop);
            foreach ((string, long) blob in page)
            {
                yield return blob;
            }
        } while (!string.IsNullOrEmpty(next));
    }

    /// <inheritdoc/>
    public async Task DeleteAsync(string key, CancellationToken stop)
    {
        try
        {
            await CallAsync(key, () => BlobOf(key).DeleteAsync(cancellationToken: stop), stop);
        }
        catch (FileNotFoundException)
        {
            // It is gone. The SDK's own variant for this also ignores a missing container.
        }
    }

    /// <inheritdoc/>
    public async Task<ObjectLock?> FindLockAsync(string key, CancellationToken stop)
    {
        BlobProperties? found = null;
        await CallAsync(key, async () => found = await BlobOf(key).GetPropertiesAsync(cancellationToken: stop), stop);
        return found!.ImmutabilityPolicy is { ExpiresOn: { } until } policy
            ? new(until, policy.PolicyMode == BlobImmutabilityPolicyMode.Locked)
            : null;
    }

    /// <inheritdoc/>
    public Task LockAsync(string key, ObjectLock wanted, CancellationToken stop)
    {
        var policy = new BlobImmutabilityPolicy
        {
            ExpiresOn = wanted.Until,
            PolicyMode = wanted.IsStrict ? BlobImmutabilityPolicyMode.Locked : BlobImmutabilityPolicyMode.Unlocked,
        };
        return CallAsync(key, () => BlobOf(key).SetImmutabilityPolicyAsync(policy, cancellationToken: stop), stop);
    }

    // Azure has no abort, but committing or deleting a blob discards its other blocks. The conditions spare a complete archive.
    private static async Task DiscardBlocksAsync(BlockBlobClient blob, CancellationToken stop)
    {
        try
        {
            await blob.CommitBlockListAsync([], new CommitBlockListOptions { Conditions = new() { IfNoneMatch = ETag.All } }, stop);
        }
        catch (RequestFailedException exists)
            when (exists.Status is StatusCodes.Status409Conflict or StatusCodes.Status412PreconditionFailed)
        {
            // It is complete, or an earlier abort was interrupted.
        }
        BlobProperties found = await blob.GetPropertiesAsync(cancellationToken: stop);
        try
        {
            await (
                found.ContentLength == 0
                    ? blob.DeleteIfExistsAsync(conditions: new() { IfMatch = found.ETag }, cancellationToken: stop)
                    : Task.CompletedTask
            );
        }
        catch (RequestFailedException kept) when (kept.Status is StatusCodes.Status403Forbidden or StatusCodes.Status409Conflict)
        {
            // The container is immutable, or the identity may not delete. The blocks are gone, and no list shows an empty blob.
        }
    }

    private BlockBlobClient BlobOf(string key) => container.GetBlockBlobClient(prefix + key);

    private async Task DownloadAsync(string key, long position, Memory<byte> target, CancellationToken stop)
    {
        using BlobDownloadStreamingResult range = await BlobOf(key)
            .DownloadStreamingAsync(new BlobDownloadOptions { Range = new(position, target.Length) }, stop);
        if (range.Details.ContentLength != target.Length)
        {
            throw range.Details.ContentLength < target.Length && range.Details.ContentRange is not null
                ? TierException.TooShort(key)
                : new IOException("The server did not send the requested range.");
        }
        await range.Content.ReadExactlyAsync(target, stop);
    }

    // Returns where the next page begins.
    private async Task<string?> ListPageAsync(string folder, string? start, List<(string, long)> found, CancellationToken stop)
    {
        Page<BlobItem> page = await container
            .GetBlobsAsync(BlobTraits.Metadata, BlobStates.None, prefix + folder, stop)
            .AsPages(start)
            .FirstAsync(stop);
        foreach (BlobItem blob in page.Values)
        {
            // An account with a hierarchical namespace also lists its directories.
            if (!blob.Metadata.ContainsKey("hdi_isfolder"))
            {
                found.Add((blob.Name[prefix.Length..], blob.Properties.ContentLength ?? 0));
            }
        }
        return page.ContinuationToken;
    }

    private async Task CallAsync(string key, Func<Task> call, CancellationToken stop)
    {
        try
        {
            await call();
        }
        catch (RequestFailedException refusal) when (refusal.Status > 0)
        {
            // The other lines repeat the response.
            string message =
                $"The container '{container.Name}' refused a request: {refusal.ErrorCode}: {refusal.Message.Split('\n')[0].Trim()}";
            throw refusal switch
            {
                { ErrorCode: "BlobNotFound" } => new FileNotFoundException($"The container '{container.Name}' has no '{prefix}{key}'."),
                { ErrorCode: "BlobArchived" or "BlobBeingRehydrated" } => new ColdObjectException(message, refusal),
                { Status: StatusCodes.Status416RangeNotSatisfiable } => TierException.TooShort(key),
                { Status: < StatusCodes.Status408RequestTimeout } => new StoreRefusedException(message, refusal),
                _ => new IOException(message, refusal),
            };
        }
        catch (Exception failure)
            when (failure
                    is RequestFailedException
                        or AggregateException
                        or AuthenticationFailedException
                        or XmlException
                        or OperationCanceledException
            )
        {
            stop.ThrowIfCancellationRequested();
            throw new IOException(
                $"The container '{container.Name}' cannot be reached. Check the account's endpoint and the identity. "
                    + $"Cause: {(failure.InnerException ?? failure).Message.ReplaceLineEndings(" ")}",
                failure
            );
        }
    }
}
