using System.Text;
using StreamCoord.Api.Models;

namespace StreamCoord.WebConsole.State;

/// <summary>
/// Bytes in a text area, which ends every line with a line feed. Text with CRLF gets that back. Other bytes that a text area would damage
/// are edited as hex.
/// </summary>
internal sealed class EditedBytes
{
    /// <summary>The most that the API returns of a key, a value or a znode's data.</summary>
    public const int SizeBytesMax = 1_024 * 1_024;

    /// <summary>The longest text that fits in a message from the browser.</summary>
    public const int LengthMax = 2 * SizeBytesMax;

    private readonly string _lineEnd;

    public EditedBytes(BytesPreview? bytes = null)
    {
        Text = bytes?.Text?.Replace("\r", "", StringComparison.Ordinal) ?? "";
        _lineEnd = Text.Length < bytes?.Text?.Length ? "\r\n" : "\n";
        IsHex = bytes is not null && !(BytesText.IsText(bytes) && Restored == bytes.Text);
        Text = IsHex ? Convert.ToHexStringLower(BytesText.Raw(bytes!)) : Text;
    }

    public bool IsHex { get; }

    public string Text { get; set; }

    public string Restored => Text.Replace("\n", _lineEnd, StringComparison.Ordinal);

    /// <exception cref="FormatException">The hex digits are invalid.</exception>
    public byte[] ToArray() => IsHex ? Convert.FromHexString(string.Concat(Text.Split())) : Encoding.UTF8.GetBytes(Restored);
}
