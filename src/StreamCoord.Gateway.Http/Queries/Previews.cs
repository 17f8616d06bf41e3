using System.Buffers;
using System.Text.Unicode;
using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http.Queries;

/// <summary>Cuts bytes of any size to what a page can show.</summary>
internal static class Previews
{
    public const int BytesDefault = 4_096;

    public static BytesPreview Of(ReadOnlySpan<byte> bytes, int bytesMax)
    {
        bool isCut = bytes.Length > bytesMax;
        ReadOnlySpan<byte> shown = isCut ? bytes[..bytesMax] : bytes;
        char[] text = new char[shown.Length];
        return
            Utf8.ToUtf16(shown, text, out _, out int length, replaceInvalidSequences: false, isFinalBlock: !isCut)
            == OperationStatus.InvalidData
            ? new BytesPreview(bytes.Length, isCut, null, shown.ToArray())
            : new BytesPreview(bytes.Length, isCut, new string(text, 0, length), null);
    }
}
