using System.Net.Sockets;
using System.Text.RegularExpressions;
using System.Xml;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Backups;

/// <summary>Stores archives in an S3 bucket. An upload holds one part in memory. Failures are <see cref="IOException"/>s.</summary>
internal sealed partial class BucketStore(IAmazonS3 client, string bucket, string prefix) : IBackupStore
{
    // S3 allows 10,000 parts, and an archive's size is unknown in advance. Growing parts make room for 2.4 TiB.
    private const int FirstPartBytes = 8 * 1024 * 1024;
    private const int PartsPerDoubling = 1000;
    private const int DoublingsMax = 6;

    [GeneratedRegex("^[sS]3://(?<bucket>[a-z0-9][a-z0-9.-]{1,61}[a-z0-9])(/(?<prefix>.*))?$")]
    private static partial Regex Location { get; }

    /// <summary>Parses <c>s3://bucket/prefix</c>.</summary>
    /// <exception cref="StartRefusedException">The location is invalid. The message omits it, because it may contain keys.</exception>
    public static BucketStore Parse(string location, S3Settings settings)
    {
        Match match = Location.Match(location);
        string bucket = match.Groups["bucket"].Value;
        string[] folders = match.Groups["prefix"].Value.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return match.Success && !folders.Any(folder => folder is "." or "..")
            ? new BucketStore(settings.CreateClient(bucket), bucket, string.Concat(folders.Select(folder => $"{folder}/")))
            : throw new StartRefusedException("The backup location must be a directory, or s3://bucket/prefix with a valid bucket name.");
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredBackup>> ListAsync(CancellationToken stop)
    {
        var request = new ListObjectsV2Request { BucketName = bucket, Prefix = prefix + StoredBackup.Prefix };
        List<S3Object> found = await CallAsync(client.Paginators.ListObjectsV2(request).S3Objects.ToListAsync(stop).AsTask(), stop);
        return [.. found.Select(entry => StoredBackup.TryParse(entry.Key[prefix.Length..], entry.Size ?? 0)).OfType<StoredBackup>()];
    }

    /// <inheritdoc/>
    public async Task WriteAsync(string name, Stream content, CancellationToken stop)
    {
        string key = prefix + name;
        string upload = (await CallAsync(client.InitiateMultipartUploadAsync(bucket, key, stop), stop)).UploadId;
        List<PartETag> parts = [];
        byte[] buffer = [];
        for (int number = 1; ; number++)
        {
            Array.Resize(ref buffer, FirstPartBytes << Math.Min(number / PartsPerDoubling, DoublingsMax));
            int sizeBytes = await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, stop);
            if (sizeBytes == 0)
            {
                break;
            }
            var part = new UploadPartRequest
            {
                BucketName = bucket,
                Key = key,
                UploadId = upload,
                PartNumber = number,
                InputStream = new MemoryStream(buffer, 0, sizeBytes),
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
            await CallAsync(client.AbortMultipartUploadAsync(bucket, key, upload.UploadId, stop), stop);
        }
    }

    /// <inheritdoc/>
    public async Task<Stream> OpenAsync(string name, CancellationToken stop) =>
        (await CallAsync(client.GetObjectAsync(bucket, prefix + name, stop), stop)).ResponseStream;

    /// <inheritdoc/>
    public Task DeleteAsync(string name, CancellationToken stop) => CallAsync(client.DeleteObjectAsync(bucket, prefix + name, stop), stop);

    private async Task<T> CallAsync<T>(Task<T> call, CancellationToken stop)
    {
        try
        {
            return await call;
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
}
