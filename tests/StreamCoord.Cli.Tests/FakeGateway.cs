using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace StreamCoord.Cli.Tests;

/// <summary>A gateway that returns fixed JSON per path, for states that would require several silos. Owns its listener.</summary>
internal sealed class FakeGateway : IAsyncDisposable
{
    /// <summary>In place of a body: the request gets no response.</summary>
    public const string Hangs = "hangs";

    /// <summary>In place of a body: the response is 503.</summary>
    public const string Unavailable = """{"error_code":503,"message":"No majority."}""";

    /// <summary>In place of a body: the response is 401.</summary>
    public const string Unauthorized = """{"error_code":401,"message":"Authentication is required."}""";

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly IReadOnlyDictionary<string, string> _answers;
    private readonly List<TcpClient> _clients = [];
    private readonly Task _serving;

    /// <summary>Starts listening. Paths without a configured response return 404.</summary>
    public FakeGateway(IReadOnlyDictionary<string, string> answers)
    {
        _answers = answers;
        _listener.Start();
        Url = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{((IPEndPoint)_listener.LocalEndpoint).Port}");
        _serving = ServeAsync();
    }

    /// <summary>The listen URL.</summary>
    public string Url { get; }

    public async ValueTask DisposeAsync()
    {
        _listener.Stop();
        await _serving;
        _clients.ForEach(client => client.Dispose());
    }

    private async Task ServeAsync()
    {
        try
        {
            while (true)
            {
                TcpClient client = await _listener.AcceptTcpClientAsync();
                _clients.Add(client);
                if (await TryAnswerAsync(client.GetStream()))
                {
                    client.Dispose();
                }
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // Expected at shutdown.
        }
    }

    private async Task<bool> TryAnswerAsync(NetworkStream stream)
    {
        using var reader = new StreamReader(stream, Encoding.ASCII, leaveOpen: true);
        string path = (await reader.ReadLineAsync())!.Split(' ')[1];
        while (await reader.ReadLineAsync() is { Length: > 0 }) { }
        string? body = _answers.GetValueOrDefault(path);
        if (body == Hangs)
        {
            return false;
        }
        string status = body switch
        {
            null => "404 Not Found",
            Unavailable => "503 Service Unavailable",
            Unauthorized => "401 Unauthorized",
            _ => "200 OK",
        };
        body ??= "{}";
        string head = string.Create(
            CultureInfo.InvariantCulture,
            $"HTTP/1.1 {status}\r\nContent-Type: application/json\r\nContent-Length: "
                + $"{Encoding.UTF8.GetByteCount(body)}\r\nConnection: close\r\n\r\n"
        );
        await stream.WriteAsync(Encoding.UTF8.GetBytes(head + body));
        return true;
    }
}
