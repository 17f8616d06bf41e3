using System.Net;
using System.Net.Sockets;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using System.Xml;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using StreamCoord.Grains.Backups;
using StreamCoord.Log.Tiering;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Backups;

/// <summary>An S3 bucket. An archive's upload holds one part in memory. Failures are <see cref="IOException"/>s.</summary>
internal sealed partial class BucketStore(IAmazonS3 client, string bucket, string prefix, TimeSpan stallTimeout)
    : IBackupStore,
        IObjectLocks
{
    private const int PartsMax = 10_000;
    private const int PartBytesMin = 8 * 1024 * 1024;
    private const int PartBytesMax = 512 * 1024 * 1024;

    private const int ChunkBytes = 256 * 1024;

    /// <summary>How many requests in a row may bring no data before a download fails.</summary>
    private const int ResumesMax = 5;

    private const string EncryptionCheckKey = "encryption-check";

    // Several uploads may check at once, which is harmless.
    private volatile bool _isEncryptionConfirmed;

    [GeneratedRegex("^[sS]3://(?<bucket>[a-z0-9][a-z0-9.-]{1,61}[a-z0-9])(/(?<prefix>.*))?$")]
    private static partial Regex Location { get; }

    private ServerSideEncryptionMethod? Encryption { get; init; }

    private string? KmsKeyId { get; init; }

    /// <summary>Parses <c>s3://bucket/prefix</c>.</summary>
    /// <exception cref="StartRefusedException">The location is invalid. The message omits it, because it may contain keys.</exception>
    public static BucketStore Parse(string location, S3Settings settings, string use = "backup")
    {
        Match match = Location.Match(location);
        string bucket = match.Groups["bucket"].Value;
        string[] folders = match.Groups["prefix"].Value.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return match.Success && !folders.Any(folder => folder is "." or "..")
            ? new BucketStore(
                settings.CreateClient(bucket),
                bucket,
                string.Concat(folders.Select(folder => $"{folder}/")),
                settings.StallTimeout
            )
            {
                Encryption = settings.ServerSideEncryption is { } method ? ServerSideEncryptionMethod.FindValue(method) : null,
                KmsKeyId = settings.KmsKeyId,
            }
            : throw new StartRefusedException($"The {use} location must be {StoreLocation.Forms}, with a valid bucket name.");
    }

    /// <summary>
    /// Returns the size of all parts of an upload but the last. Cloudflare R2 requires one size, so it allows for a wrong estimate.
    /// </summary>
    public static int ChoosePartBytes(long expectedBytes) =>
        (int)BitOperations.RoundUpToPowerOf2((ulong)Math.Clamp(expectedBytes / (PartsMax / 4), PartBytesMin, PartBytesMax));

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredBackup>> ListAsync(CancellationToken stop) =>
        await ListFolderAsync(StoredBackup.Prefix, stop)
            .Select(entry => StoredBackup.TryParse(entry.Key, entry.SizeBytes))
            .OfType<StoredBackup>()
            .ToListAsync(stop);

    /// <inheritdoc/>
    public async Task WriteAsync(string name, Stream content, long expectedBytes, CancellationToken stop)
    {
        await ConfirmEncryptionAsync(stop);
        string key = prefix + name;
        var initiation = new InitiateMultipartUploadRequest
        {
            BucketName = bucket,
            Key = key,
            ServerSideEncryptionMethod = Encryption,
            ServerSideEncryptionKeyManagementServiceKeyId = KmsKeyId,
        };
        string upload = (await CallAsync(client.InitiateMultipartUploadAsync(initiation, stop), stop)).UploadId;
        List<PartETag> parts = [];
        (byte[] buffer, int partBytes) = (new byte[PartBytesMin], ChoosePartBytes(expectedBytes));
        for (int number = 1; ; number++)
        {
            int sizeBytes = await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, stop);
            // The buffer grows only as bytes arrive, because an archive that refers to the tier is much smaller than expected.
            while (sizeBytes == buffer.Length && sizeBytes < partBytes)
            {
                Array.Resize(ref buffer, 2 * sizeBytes);
                sizeBytes += await content.ReadAtLeastAsync(buffer.AsMemory(sizeBytes), sizeBytes, throwOnEndOfStream: false, stop);
            }
            if (sizeBytes == 0)
            {
                break;
            }
            if (number > PartsMax)
            {
                throw new IOException($"'{name}' needs more than the {PartsMax} parts of {partBytes} bytes that an upload can have.");
            }
            var part = new UploadPartRequest
            {
                BucketName = bucket,
                Key = key,
                UploadId = upload,
                PartNumber = number,
                InputStream = new MemoryStream(buffer, 0, sizeBytes),
                MD5Digest = DigestOf(buffer.AsSpan(0, sizeBytes)),
                // Not all S3-compatible servers accept chunks.
                UseChunkEncoding = false,
            };
            parts.Add(new PartETag(number, (await CallAsync(client.UploadPartAsync(part, stop), stop)).ETag));
        }
        var completion = new CompleteMultipartUploadRequest
        {
            BucketName = bucket,
            Key = key,
            UploadId = upload,
            PartETags = parts,
        };
        await CallAsync(client.CompleteMultipartUploadAsync(completion, stop), stop);
    }

    /// <inheritdoc/>
    public async Task AbortAsync(string name, CancellationToken stop)
    {
        string key = prefix + name;
        ListMultipartUploadsResponse open = await CallAsync(client.ListMultipartUploadsAsync(bucket, key, stop), stop);
        foreach (MultipartUpload upload in open.MultipartUploads?.Where(upload => upload.Key == key) ?? [])
        {
            await IgnoreMissingAsync(CallAsync(client.AbortMultipartUploadAsync(bucket, key, upload.UploadId, stop), stop));
        }
    }

    /// <inheritdoc/>
    public async Task ReadAsync(string name, Stream output, Action<long, long> progress, CancellationToken stop)
    {
        var download = new Download(prefix + name, output, progress);
        for (int failures = 0; ; )
        {
            long startBytes = download.CopiedBytes;
            try
            {
                await CallAsync(ContinueAsync(download, stop), stop);
                return;
            }
            catch (IOException failure)
                when (download.ETag is not null
                    && failure.InnerException is not AmazonS3Exception { StatusCode: < HttpStatusCode.InternalServerError }
                )
            {
                failures = download.CopiedBytes > startBytes ? 0 : failures + 1;
                if (failures == ResumesMax)
                {
                    throw new IOException(
                        $"The download of '{name}' from the bucket '{bucket}' stopped after {download.CopiedBytes} of "
                            + $"{download.SizeBytes} bytes, and {ResumesMax} attempts to resume it failed. Check the network, and retry. "
                            + $"Cause: {failure.GetBaseException().Message}"
                    );
                }
                await Task.Delay(stallTimeout * failures / ResumesMax, TimeProvider.System, stop);
            }
        }
    }

    /// <inheritdoc/>
    public Task DeleteAsync(string key, CancellationToken stop) =>
        IgnoreMissingAsync(CallAsync(AwaitProgressAsync(token => client.DeleteObjectAsync(bucket, prefix + key, token), stop), stop));

    /// <inheritdoc/>
    public async Task PutAsync(string key, ArraySegment<byte> content, CancellationToken stop)
    {
        await ConfirmEncryptionAsync(stop);
        await PutObjectAsync(key, content, stop);
    }

    /// <inheritdoc/>
    public async Task GetAsync(string key, long position, Memory<byte> target, CancellationToken stop)
    {
        while (!target.IsEmpty)
        {
            int count = await CallAsync(
                AwaitProgressAsync((progressed, token) => GetPartAsync(prefix + key, position, target, progressed, token), stop),
                stop
            );
            position += count;
            target = target[count..];
        }
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<(string Key, long SizeBytes)> ListFolderAsync(
        string folder,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        var request = new ListObjectsV2Request { BucketName = bucket, Prefix = prefix + folder };
        do
        {
            ListObjectsV2Response page = await CallAsync(
                AwaitProgressAsync(token => client.ListObjectsV2Async(request, token), stop),
                stop
            );
            // The SDK takes any other page, such as a proxy's, for an empty listing.
            if (page is { Name: null, IsTruncated: null } or { IsTruncated: true, NextContinuationToken: null or "" })
            {
                throw new IOException($"The bucket '{bucket}' sent an incomplete listing. Check the endpoint, which needs ListObjectsV2.");
            }
            foreach (S3Object entry in page.S3Objects ?? [])
            {
                yield return (entry.Key[prefix.Length..], entry.Size ?? 0);
            }
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        } while (request.ContinuationToken is not null);
    }

    /// <inheritdoc/>
    public async Task<ObjectLock?> FindLockAsync(string key, CancellationToken stop)
    {
        GetObjectMetadataResponse head;
        try
        {
            head = await CallAsync(AwaitProgressAsync(token => client.GetObjectMetadataAsync(bucket, prefix + key, token), stop), stop);
        }
        catch (IOException failure) when (failure.InnerException is AmazonS3Exception { StatusCode: HttpStatusCode.NotFound })
        {
            // The response to HEAD has no code that tells a missing object from a missing bucket.
            await GetAsync(key, 0, new byte[1], stop);
            throw;
        }
        if (head.ObjectLockRetainUntilDate is { } until)
        {
            return new(until.ToUniversalTime(), head.ObjectLockMode == ObjectLockMode.Compliance);
        }
        // Without s3:GetObjectRetention, the response only omits the lock. Only a bucket with versions can have one.
        return head.VersionId is null or "null" ? null : await ReadRetentionAsync(key, stop);
    }

    /// <inheritdoc/>
    public Task LockAsync(string key, ObjectLock wanted, CancellationToken stop)
    {
        var request = new PutObjectRetentionRequest
        {
            BucketName = bucket,
            Key = prefix + key,
            Retention = new()
            {
                Mode = wanted.IsStrict ? ObjectLockRetentionMode.Compliance : ObjectLockRetentionMode.Governance,
                RetainUntilDate = wanted.Until.UtcDateTime,
            },
        };
        return CallAsync(AwaitProgressAsync(token => client.PutObjectRetentionAsync(request, token), stop), stop);
    }

    // A bucket with Object Lock requires a checksum, and this is the one that all S3-compatible servers accept.
#pragma warning disable CA5351 // It detects damage in transit. The signature authenticates the body.
    private static string DigestOf(ReadOnlySpan<byte> content) => Convert.ToBase64String(MD5.HashData(content));
#pragma warning restore CA5351

    // Amazon S3 accepts the deletion of a missing key. Google Cloud Storage answers 404.
    private static async Task IgnoreMissingAsync(Task removal)
    {
        try
        {
            await removal;
        }
        catch (IOException failure) when (failure.InnerException is AmazonS3Exception { ErrorCode: "NoSuchKey" or "NoSuchUpload" })
        {
            // It is gone.
        }
    }

    private async Task<ObjectLock?> ReadRetentionAsync(string key, CancellationToken stop)
    {
        try
        {
            var request = new GetObjectRetentionRequest { BucketName = bucket, Key = prefix + key };
            GetObjectRetentionResponse found = await CallAsync(
                AwaitProgressAsync(token => client.GetObjectRetentionAsync(request, token), stop),
                stop
            );
            return found.Retention is { RetainUntilDate: { } until } retention
                ? new(until.ToUniversalTime(), retention.Mode == ObjectLockRetentionMode.Compliance)
                : null;
        }
        catch (IOException failure)
            when (failure.InnerException
                    is AmazonS3Exception
                    {
                        ErrorCode: "NoSuchObjectLockConfiguration"
                            or "ObjectLockConfigurationNotFoundError"
                            or "InvalidRequest"
                            or "NotImplemented"
                    }
            )
        {
            // The object, the bucket or the server has no locks.
            return null;
        }
    }

    // A server that does not know the header stores plain text, and reports success. So the check must not use the cluster's data.
    private async Task ConfirmEncryptionAsync(CancellationToken stop)
    {
        if (Encryption is null || _isEncryptionConfirmed)
        {
            return;
        }
        PutObjectResponse stored = await PutObjectAsync(EncryptionCheckKey, "StreamCoord"u8.ToArray(), stop);
        if (stored.ServerSideEncryptionMethod?.Value != Encryption.Value)
        {
            throw new IOException(
                $"The bucket '{bucket}' did not confirm the encryption with {Encryption.Value}, so nothing is uploaded. "
                    + "If its server cannot encrypt on request, remove Backup:S3:ServerSideEncryption and Backup:S3:KmsKeyId, "
                    + "and encrypt with Backup:KeyFile."
            );
        }
        _isEncryptionConfirmed = true;
    }

    private Task<PutObjectResponse> PutObjectAsync(string key, ArraySegment<byte> content, CancellationToken stop)
    {
        // The digest and the signature each hash the whole object, which is too long for a pool thread.
        return Task
            .Factory.StartNew(
                () => CallAsync(AwaitProgressAsync(SendAsync, stop), stop),
                stop,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            )
            .Unwrap();

        Task<PutObjectResponse> SendAsync(Action progressed, CancellationToken token)
        {
            var request = new PutObjectRequest
            {
                BucketName = bucket,
                Key = prefix + key,
                InputStream = new MemoryStream(content.Array!, content.Offset, content.Count, writable: false),
                MD5Digest = DigestOf(content),
                ServerSideEncryptionMethod = Encryption,
                ServerSideEncryptionKeyManagementServiceKeyId = KmsKeyId,
                UseChunkEncoding = false,
            };
            request.StreamTransferProgress += (_, _) => progressed();
            progressed();
            return client.PutObjectAsync(request, token);
        }
    }

    // Returns how many bytes one request has brought: at least one.
    private async Task<int> GetPartAsync(string key, long position, Memory<byte> target, Action progressed, CancellationToken stop)
    {
        int filled = 0;
        try
        {
            var request = new GetObjectRequest
            {
                BucketName = bucket,
                Key = key,
                ByteRange = new ByteRange(position, position + target.Length - 1),
            };
            using GetObjectResponse response = await client.GetObjectAsync(request, stop);
            while (filled < target.Length)
            {
                progressed();
                filled +=
                    response.ContentLength == target.Length
                        ? await response.ResponseStream.ReadAtLeastAsync(target[filled..], 1, throwOnEndOfStream: true, stop)
                    : response.HttpStatusCode == HttpStatusCode.PartialContent && response.ContentLength < target.Length
                        ? throw TierException.TooShort(key[prefix.Length..])
                    : throw new IOException("The server did not send the requested range.");
            }
        }
        catch (AmazonS3Exception beyond) when (beyond.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            throw TierException.TooShort(key[prefix.Length..]);
        }
        catch (AmazonS3Exception missing) when (missing.ErrorCode == "NoSuchKey")
        {
            throw new FileNotFoundException($"The bucket '{bucket}' has no '{key}'.", missing);
        }
        catch (Exception failure) when (filled > 0 && failure is IOException or OperationCanceledException)
        {
            // The body was cut or has stalled. The next request continues it.
        }
        return filled;
    }

    private Task<T> AwaitProgressAsync<T>(Func<CancellationToken, Task<T>> step, CancellationToken stop) =>
        AwaitProgressAsync((_, token) => step(token), stop);

    // The client's own timeout ends when the response's headers arrive.
    private async Task<T> AwaitProgressAsync<T>(Func<Action, CancellationToken, Task<T>> step, CancellationToken stop)
    {
        using var stalled = CancellationTokenSource.CreateLinkedTokenSource(stop);
        stalled.CancelAfter(stallTimeout);
        try
        {
            return await step(() => stalled.CancelAfter(stallTimeout), stalled.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new TimeoutException($"No data arrived for {stallTimeout.TotalMilliseconds} ms (Backup:S3:StallTimeoutMs).");
        }
    }

    // Copies the rest of an object with one request, and returns its size.
    private async Task<long> ContinueAsync(Download download, CancellationToken stop)
    {
        var request = new GetObjectRequest
        {
            BucketName = bucket,
            Key = download.Key,
            EtagToMatch = download.ETag,
            ByteRange = download.CopiedBytes > 0 ? new ByteRange(download.CopiedBytes, download.SizeBytes - 1) : null,
        };
        using GetObjectResponse response = await AwaitProgressAsync(token => client.GetObjectAsync(request, token), stop);
        if (download.ETag is null)
        {
            (download.ETag, download.SizeBytes) = (response.ETag, response.ContentLength);
        }
        if (response.ContentLength != download.SizeBytes - download.CopiedBytes)
        {
            throw new IOException("The server did not send the requested range.");
        }
        byte[] buffer = new byte[ChunkBytes];
        while (download.CopiedBytes < download.SizeBytes)
        {
            int count = await AwaitProgressAsync(token => response.ResponseStream.ReadAsync(buffer, token).AsTask(), stop);
            await download.Output.WriteAsync(
                buffer.AsMemory(0, count > 0 ? count : throw new IOException("The response ended early.")),
                stop
            );
            download.Progress(download.CopiedBytes += count, download.SizeBytes);
        }
        return download.SizeBytes;
    }

    private async Task<T> CallAsync<T>(Task<T> call, CancellationToken stop)
    {
        try
        {
            return await call;
        }
        catch (AmazonS3Exception cold) when (cold.ErrorCode == "InvalidObjectState")
        {
            throw new ColdObjectException($"The bucket '{bucket}' has moved the object to an archive class. Restore it there first.", cold);
        }
        catch (AmazonS3Exception refusal) when (refusal.ErrorCode is not null)
        {
            throw new IOException($"The bucket '{bucket}' refused a request: {refusal.ErrorCode}: {refusal.Message}", refusal);
        }
        catch (Exception failure)
            when (failure
                    is AmazonServiceException
                        or AmazonClientException
                        or HttpRequestException
                        or SocketException
                        or XmlException
                        or TimeoutException
                        or OperationCanceledException
                && !stop.IsCancellationRequested
            )
        {
            throw new IOException(
                $"The bucket '{bucket}' cannot be reached. Check the endpoint and the region. Cause: {failure.GetBaseException().Message}",
                failure
            );
        }
    }

    private sealed record Download(string Key, Stream Output, Action<long, long> Progress)
    {
        /// <summary>Null until the first response. It keeps a resumed download from continuing in a replaced object.</summary>
        public string? ETag { get; set; }

        public long SizeBytes { get; set; }

        public long CopiedBytes { get; set; }
    }
}
