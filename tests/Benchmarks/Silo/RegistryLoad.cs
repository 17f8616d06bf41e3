using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Silo;

/// <summary>Measures the schema registry of a silo process with default options.</summary>
internal static class RegistryLoad
{
    private const int Subjects = 10_000;
    private const int Versions = 5;
    private const int Schemas = Subjects * Versions;
    private const int Connections = 50;

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        double emptyMegabytes;
        await using (SiloProcess silo = await SiloProcess.StartAsync(directory.Path))
        {
            emptyMegabytes = new ProcessTree(silo.Id).ResidentMegabytes();
            byte[][] registrations = [.. Enumerable.Range(0, Schemas).Select(i => Registration(i % Subjects, i / Subjects))];
            Console.WriteLine($"Registrations: {Send(silo, registrations, Schemas):N0}/s; {AddedMegabytes(silo):N0} MB more");
            byte[][] lookups = [.. Enumerable.Range(1, Schemas).Select(id => Request($"GET /schemas/ids/{id}", ""))];
            Console.WriteLine(
                $"Lookups by id: {string.Join(", ", Enumerable.Range(0, 5).Select(_ => $"{Send(silo, lookups, 2 * Schemas):N0}/s"))}"
            );
            Console.WriteLine($"For comparison, /schemas/types: {Send(silo, [Request("GET /schemas/types", "")], 2 * Schemas):N0}/s");
            await Task.Delay(TimeSpan.FromSeconds(25));
            Console.WriteLine($"After 25 idle seconds: {AddedMegabytes(silo):N0} MB more");
            await silo.KillAsync();
        }
        for (int round = 0; round < 3; round++)
        {
            await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
            var watch = Stopwatch.StartNew();
            await silo.Http.GetStringAsync(new Uri($"/schemas/ids/{Schemas}", UriKind.Relative));
            Console.WriteLine($"After kill -9: ready {watch.Elapsed.TotalSeconds:N2} s after the silo; {AddedMegabytes(silo):N0} MB more");
            await silo.KillAsync();
        }

        double AddedMegabytes(SiloProcess silo) => new ProcessTree(silo.Id).ResidentMegabytes() - emptyMegabytes;
    }

    // An Avro record of four to eight fields, different for each subject.
    private static byte[] Registration(int subject, int version)
    {
        var fields = Enumerable
            .Range(0, 4 + version)
            .Select(i => new
            {
                name = $"field{i}",
                type = "long",
                @default = 0,
            });
        string schema = JsonSerializer.Serialize(
            new
            {
                type = "record",
                name = $"Event{subject}",
                fields,
            }
        );
        return Request($"POST /subjects/topic-{subject}-value/versions", JsonSerializer.Serialize(new { schema }));
    }

    private static byte[] Request(string line, string body) =>
        Encoding.ASCII.GetBytes($"{line} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {body.Length}\r\n\r\n{body}");

    // Keeps one request in flight on each connection, and returns the rate. HttpClient would take more of the shared cores than the silo.
    private static double Send(SiloProcess silo, byte[][] requests, int count)
    {
        TcpClient[] clients =
        [
            .. Enumerable.Range(0, Connections).Select(_ => new TcpClient(silo.Http.BaseAddress!.Host, silo.Http.BaseAddress.Port)),
        ];
        byte[] buffer = new byte[16 * 1024];
        var watch = Stopwatch.StartNew();
        for (int i = 0; i < count + Connections; i++)
        {
            Socket socket = clients[i % Connections].Client;
            if (i >= Connections)
            {
                Receive(socket, buffer);
            }
            if (i < count)
            {
                socket.Send(requests[i % requests.Length]);
            }
        }
        Array.ForEach(clients, client => client.Dispose());
        return count / watch.Elapsed.TotalSeconds;
    }

    private static void Receive(Socket socket, Span<byte> buffer)
    {
        int length = 0;
        do
        {
            length += socket.Receive(buffer[length..]) is > 0 and var read
                ? read
                : throw new IOException("The silo closed the connection.");
        } while (!IsComplete(buffer[..length]));
        if (!buffer.StartsWith("HTTP/1.1 200"u8))
        {
            throw new InvalidOperationException(Encoding.UTF8.GetString(buffer[..length]));
        }
    }

    private static bool IsComplete(ReadOnlySpan<byte> response)
    {
        if (response.IndexOf("\r\n\r\n"u8) is not (>= 0 and var end))
        {
            return false;
        }
        ReadOnlySpan<byte> value = response[(response.IndexOf("Content-Length:"u8) + "Content-Length:".Length)..];
        return response.Length >= end + 4 + int.Parse(value[..value.IndexOf((byte)'\r')], CultureInfo.InvariantCulture);
    }
}
