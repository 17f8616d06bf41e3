using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Backups;

/// <summary>Stores archives in an S3 bucket. An upload holds one part in memory.</summary>
internal sealed partial class BucketStore(S3Client client, string prefix) : IBackupStore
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
        string[] folders = match.Groups["prefix"].Value.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return match.Success && !folders.Any(folder => folder is "." or "..")
            ? new BucketStore(
                new S3Client(settings.Locate(match.Groups["bucket"].Value), settings, TimeProvider.System),
                string.Concat(folders.Select(folder => $"{folder}/"))
            )
            : throw new StartRefusedException("The backup location must be a directory, or s3://bucket/prefix with a valid bucket name.");
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredBackup>> ListAsync(CancellationToken stop)
    {
        List<StoredBackup> found = [];
        (string, string)[] next = [];
        do
        {
            XElement page = await client.QueryAsync(
                new(HttpMethod.Get, "", [("list-type", "2"), ("prefix", prefix + StoredBackup.Prefix), .. next]),
                stop
            );
            found.AddRange(
                page.Elements(page.Name.Namespace + "Contents")
                    .Select(entry =>
                        StoredBackup.TryParse(
                            Text(entry, "Key")[prefix.Length..],
                            long.Parse(Text(entry, "Size"), CultureInfo.InvariantCulture)
                        )
                    )
                    .OfType<StoredBackup>()
            );
            next = Text(page, "IsTruncated") == "true" ? [("continuation-token", Text(page, "NextContinuationToken"))] : [];
        } while (next.Length > 0);
        return found;
    }

    /// <inheritdoc/>
    public async Task WriteAsync(string name, Stream content, CancellationToken stop)
    {
        string key = prefix + name;
        (string, string) upload = (
            "uploadId",
            Text(await client.QueryAsync(new(HttpMethod.Post, key, [("uploads", "")]), stop), "UploadId")
        );
        var parts = new XElement("CompleteMultipartUpload");
        byte[] buffer = [];
        for (int number = 1; ; number++)
        {
            Array.Resize(ref buffer, FirstPartBytes << Math.Min(number / PartsPerDoubling, DoublingsMax));
            int sizeBytes = await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, stop);
            if (sizeBytes == 0)
            {
                break;
            }
            (string, string) part = ("partNumber", number.ToString(CultureInfo.InvariantCulture));
            using HttpResponseMessage stored = await client.SendAsync(
                new(HttpMethod.Put, key, [part, upload], buffer.AsMemory(0, sizeBytes)),
                stop
            );
            parts.Add(
                new XElement(
                    "Part",
                    new XElement("PartNumber", number),
                    new XElement("ETag", stored.Headers.NonValidated["ETag"].ToString())
                )
            );
        }
        await client.QueryAsync(
            new(HttpMethod.Post, key, [upload], Encoding.UTF8.GetBytes(parts.ToString(SaveOptions.DisableFormatting))),
            stop
        );
    }

    /// <inheritdoc/>
    public async Task AbortAsync(string name, CancellationToken stop)
    {
        string key = prefix + name;
        XElement page = await client.QueryAsync(new(HttpMethod.Get, "", [("uploads", ""), ("prefix", key)]), stop);
        foreach (XElement upload in page.Elements(page.Name.Namespace + "Upload").Where(upload => Text(upload, "Key") == key))
        {
            (await client.SendAsync(new(HttpMethod.Delete, key, [("uploadId", Text(upload, "UploadId"))]), stop)).Dispose();
        }
    }

    /// <inheritdoc/>
    public async Task<Stream> OpenAsync(string name, CancellationToken stop)
    {
        HttpResponseMessage response = await client.SendAsync(
            new(HttpMethod.Get, prefix + name, [], Completion: HttpCompletionOption.ResponseHeadersRead),
            stop
        );
        return await response.Content.ReadAsStreamAsync(stop);
    }

    /// <inheritdoc/>
    public async Task DeleteAsync(string name, CancellationToken stop) =>
        (await client.SendAsync(new(HttpMethod.Delete, prefix + name, []), stop)).Dispose();

    private static string Text(XElement parent, string name) =>
        parent.Element(parent.Name.Namespace + name)?.Value ?? throw new IOException($"The S3 response has no {name}. Check the endpoint.");
}
