using System.Buffers;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using StreamCoord.Schemas.Formats;

namespace StreamCoord.Schemas.Tests.Protobuf;

internal static class Protos
{
    public const string Proto3 = "syntax = 'proto3'; ";

    public static ParsedSchema Parse(string text, params (string, string)[] references) =>
        ParsedSchema.Parse(SchemaType.Protobuf, new SchemaSource(text, references));

    public static byte[] Encode(ParsedSchema schema, string json, string? messageName = null)
    {
        using var document = JsonDocument.Parse(json);
        var output = new ArrayBufferWriter<byte>();
        schema.Encode(document.RootElement, output, messageName);
        return output.WrittenSpan.ToArray();
    }

    public static string Decode(ParsedSchema schema, byte[] payload)
    {
        var output = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(output);
        schema.Decode(payload, json);
        json.Flush();
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    /// <summary>Compiles a .proto file, or validates the file "default" of a descriptor set. Returns a descriptor set.</summary>
    public static async Task<byte[]> ProtocAsync(byte[] input, bool isDescriptorSet = false)
    {
        var token = TestContext.Current.CancellationToken;
        string package = (string)AppContext.GetData("GrpcTools")!;
        string program =
            OperatingSystem.IsWindows() ? "windows_x64/protoc.exe"
            : OperatingSystem.IsMacOS() ? "macosx_universal/protoc"
            : RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "linux_arm64/protoc"
            : "linux_x64/protoc";
        var folder = Directory.CreateTempSubdirectory("protoc");
        try
        {
            await File.WriteAllBytesAsync(Path.Combine(folder.FullName, "input"), input, token);
            string[] sources = isDescriptorSet
                ? ["--descriptor_set_in=input", "default"]
                : ["-I.", $"-I{package}/build/native/include", "input"];
            string[] all = ["-ooutput", "--include_imports", .. sources];
            using var process = Process.Start(
                new ProcessStartInfo($"{package}/tools/{program}", all) { WorkingDirectory = folder.FullName, RedirectStandardError = true }
            )!;
            string errors = await process.StandardError.ReadToEndAsync(token);
            await process.WaitForExitAsync(token);
            Assert.True(process.ExitCode == 0, errors);
            return await File.ReadAllBytesAsync(Path.Combine(folder.FullName, "output"), token);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
