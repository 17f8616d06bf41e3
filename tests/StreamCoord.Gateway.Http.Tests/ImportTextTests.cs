using System.IO.Compression;
using System.Net.Http.Headers;
using System.Text;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.Tests;

/// <summary>Imports of files as editors, spreadsheets and shells save them.</summary>
public sealed class ImportTextTests
{
    private static readonly Encoding Windows = CodePagesEncodingProvider.Instance.GetEncoding(1252)!;

    [Theory]
    [InlineData("utf-8", true, "text/plain")]
    [InlineData("utf-16", true, "text/plain")]
    [InlineData("utf-16", true, "text/plain; charset=utf-8")]
    [InlineData("utf-16BE", true, null)]
    [InlineData("utf-32", true, "text/csv")]
    [InlineData("utf-16", false, "text/plain; charset=UTF-16")]
    [InlineData("iso-8859-1", false, "text/plain; charset=\"iso-8859-1\"")]
    [InlineData("windows-1252", false, "text/plain; charset=windows-1252")]
    public async Task Text_in_another_encoding_is_stored_as_utf8(string encoding, bool hasMark, string? contentType)
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        Encoding saved = encoding == "windows-1252" ? Windows : Encoding.GetEncoding(encoding);
        byte[] file = [.. hasMark ? saved.GetPreamble() : [], .. saved.GetBytes("grün\r\nweiß\r\n")];

        Answer answer = await ImportAsync(host, file, contentType);

        Assert.Equal(200, answer.Status);
        Assert.Equal(["grün", "weiß"], host.Cluster.Partition("t", 0).Values);
    }

    [Theory]
    [InlineData("application/x-ndjson")]
    [InlineData("application/ndjson")]
    [InlineData("application/jsonl")]
    [InlineData("application/jsonlines; charset=utf-8")]
    [InlineData("Application/X-JSONLines")]
    [InlineData("application/json-lines")]
    public async Task Json_lines_have_many_names(string contentType)
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        byte[] file =
        [
            .. Encoding.Unicode.GetPreamble(),
            .. Encoding.Unicode.GetBytes("{\"key\":\"k\",\"value\":\"ä\"}\r\n\r\n{\"value\":\"b\"}\r\n\r\n"),
        ];

        Assert.Equal(200, (await ImportAsync(host, file, contentType)).Status);

        Assert.Equal(["ä", "b"], host.Cluster.Partition("t", 0).Values);
    }

    [Theory]
    [InlineData("gzip")]
    [InlineData("deflate")]
    public async Task A_compressed_file_is_decompressed(string encoding)
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        string[] lines = [.. Enumerable.Range(0, 50_000).Select(i => $"line {i}")];

        Answer answer = await ImportAsync(host, Compress(string.Join('\n', lines), encoding), "text/plain", encoding);

        Assert.Equal(200, answer.Status);
        Assert.Equal(lines, host.Cluster.Partition("t", 0).Values);
    }

    [Fact]
    public async Task Every_request_may_be_compressed_and_its_limits_hold_for_the_content()
    {
        await using GatewayHost host = await GatewayHost.StartAsync(null, ("RequestBodyBytesMax", "100000"));

        Assert.Equal(201, (await CreateTopicAsync("t")).Status);
        Assert.Equal(413, (await CreateTopicAsync(new string('t', 200_000))).Status);

        Task<Answer> CreateTopicAsync(string name) =>
            SendAsync(
                host,
                HttpMethod.Post,
                GatewayHost.V3Topics,
                Compress($$"""{"topic_name":"{{name}}"}""", "gzip"),
                "application/json",
                "gzip"
            );
    }

    [Fact]
    public async Task A_damaged_or_unknown_compression_is_refused()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        byte[] file = Compress(string.Concat(Enumerable.Range(0, 1000).Select(i => $"line {i}\n")), "gzip");

        Assert.Contains(
            "gzip",
            (await ImportAsync(host, file, null, "zstd")).Problem(415, "UNSUPPORTED_MEDIA_TYPE").GetProperty("detail").GetString(),
            StringComparison.Ordinal
        );
        Assert.Contains("decompressed", Refusal(await ImportAsync(host, file[..^20], null, "gzip")), StringComparison.Ordinal);
        Assert.Contains("decompressed", Refusal(await ImportAsync(host, "plain\n"u8.ToArray(), null, "gzip")), StringComparison.Ordinal);
        Assert.Contains(
            "decompressed",
            Refusal(await SendAsync(host, HttpMethod.Post, "/v1/znodes:multi", "{}"u8.ToArray(), "application/json", "gzip")),
            StringComparison.Ordinal
        );
        Assert.Contains("Content-Encoding: gzip", Refusal(await ImportAsync(host, file)), StringComparison.Ordinal);
        Assert.Empty(host.Cluster.Partition("t", 0).Values);
    }

    [Theory]
    [InlineData("carriage returns", "a\rb\rc", "utf-8")]
    [InlineData("charset=utf-16 ", "abc\n", "utf-16")]
    [InlineData("charset=utf-16BE", "abc\n", "utf-16BE")]
    [InlineData("spreadsheet", "PK\u0003\u0004…", "utf-8")]
    [InlineData("JSON object", "[{\"value\":\"a\"}]", "utf-8", "application/jsonl")]
    [InlineData("in seconds", "{\"timestamp\":1700000000}", "utf-8", "application/jsonl")]
    [InlineData("not valid UTF-8", "grün", "iso-8859-1", "text/plain; charset=utf-8")]
    [InlineData("Line 3: The row is not valid UTF-8", "name\nrot\ngrün\n", "iso-8859-1", "text/csv; header=present")]
    [InlineData("not valid in the encoding", "grün", "iso-8859-1", "text/plain; charset=us-ascii")]
    public async Task What_would_be_misread_is_refused_with_its_cause(
        string cause,
        string text,
        string encoding,
        string? contentType = null
    )
    {
        await using GatewayHost host = await GatewayHost.StartAsync();

        Answer answer = await ImportAsync(host, Encoding.GetEncoding(encoding).GetBytes(text), contentType);

        Assert.Contains(cause, Refusal(answer), StringComparison.Ordinal);
        Assert.Empty(host.Cluster.Partition("t", 0).Values);
    }

    [Fact]
    public async Task Json_bodies_may_begin_with_a_byte_order_mark()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t");

        Answer produced = await host.JsonAsync(
            HttpMethod.Post,
            $"{GatewayHost.V3Topics}/t/records",
            "\ufeff{\"value\":{\"type\":\"STRING\",\"data\":\"a\"}}\r\n\ufeff{}"
        );
        await host.JsonAsync(HttpMethod.Post, "/v1/sessions", "\ufeff{\"timeout_ms\":5000}");

        Assert.Equal(2, produced.Body.Split("\"error_code\":200").Length - 1);
        Assert.Equal(new OpenSessionOperation(5000, new NodeId(1)), host.Coordination.Requests.Last().Operation);
    }

    [Fact]
    public async Task An_unknown_charset_is_refused()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        Assert.Contains(
            "'klingon'",
            (await ImportAsync(host, "a"u8.ToArray(), "text/plain; charset=klingon"))
                .Problem(415, "UNSUPPORTED_MEDIA_TYPE")
                .GetProperty("detail")
                .GetString(),
            StringComparison.Ordinal
        );
    }

    private static string Refusal(Answer answer) => answer.Problem(400, "INVALID_REQUEST").GetProperty("detail").GetString()!;

    private static Task<Answer> ImportAsync(GatewayHost host, byte[] file, string? contentType = null, string? contentEncoding = null) =>
        SendAsync(host, HttpMethod.Put, "/v1/topics/t/records:import", file, contentType, contentEncoding);

    private static Task<Answer> SendAsync(
        GatewayHost host,
        HttpMethod method,
        string path,
        byte[] body,
        string? contentType,
        string? contentEncoding
    )
    {
        var content = new ByteArrayContent(body);
        content.Headers.ContentType = contentType is null ? null : MediaTypeHeaderValue.Parse(contentType);
        if (contentEncoding is not null)
        {
            content.Headers.ContentEncoding.Add(contentEncoding);
        }
        return host.SendAsync(method, path, content);
    }

    private static byte[] Compress(string text, string encoding)
    {
        using var bytes = new MemoryStream();
        using (
            Stream compression =
                encoding == "gzip" ? new GZipStream(bytes, CompressionLevel.Fastest) : new ZLibStream(bytes, CompressionLevel.Fastest)
        )
        {
            compression.Write(Encoding.UTF8.GetBytes(text));
        }
        return bytes.ToArray();
    }
}
