using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Backups;

/// <summary>A request for an object, or for the bucket if the key is empty. Immutable.</summary>
internal sealed record S3Request(
    HttpMethod Method,
    string Key,
    (string Name, string Value)[] Query,
    ReadOnlyMemory<byte> Body = default,
    HttpCompletionOption Completion = HttpCompletionOption.ResponseContentRead
)
{
    private const string Algorithm = "AWS4-HMAC-SHA256";

    /// <summary>Creates the message, with AWS Signature Version 4. It covers the body, so the server rejects a corrupted part.</summary>
    public HttpRequestMessage Sign(Uri bucket, S3Settings settings, DateTimeOffset now)
    {
        string path = bucket.AbsolutePath + string.Join('/', Key.Split('/').Select(Uri.EscapeDataString));
        string query = string.Join(
            '&',
            Query.OrderBy(pair => pair.Name, StringComparer.Ordinal).Select(pair => $"{pair.Name}={Uri.EscapeDataString(pair.Value)}")
        );
        string date = now.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        string bodyHash = Hash(Body.Span);
        // Sorted by name.
        List<(string Name, string Value)> headers = [("host", bucket.Authority), ("x-amz-content-sha256", bodyHash), ("x-amz-date", date)];
        if (settings.SessionToken is { } token)
        {
            headers.Add(("x-amz-security-token", token));
        }
        string names = string.Join(';', headers.Select(header => header.Name));
        string lines = string.Concat(headers.Select(header => $"{header.Name}:{header.Value}\n"));
        string requestHash = Hash(Encoding.UTF8.GetBytes($"{Method}\n{path}\n{query}\n{lines}\n{names}\n{bodyHash}"));
        string scope = $"{date[..8]}/{settings.Region}/s3/aws4_request";
        byte[] key = scope.Split('/').Aggregate(Encoding.UTF8.GetBytes($"AWS4{settings.SecretAccessKey}"), Mac);
        string signature = Convert.ToHexStringLower(Mac(key, $"{Algorithm}\n{date}\n{scope}\n{requestHash}"));
        headers.Add(
            ("Authorization", $"{Algorithm} Credential={settings.AccessKeyId}/{scope}, SignedHeaders={names}, Signature={signature}")
        );

        var message = new HttpRequestMessage(Method, new Uri(bucket, query.Length == 0 ? path : $"{path}?{query}"))
        {
            Content = Body.IsEmpty ? null : new ReadOnlyMemoryContent(Body),
        };
        headers.ForEach(header => message.Headers.TryAddWithoutValidation(header.Name, header.Value));
        return message;
    }

    private static string Hash(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));

    private static byte[] Mac(byte[] key, string text) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text));
}
