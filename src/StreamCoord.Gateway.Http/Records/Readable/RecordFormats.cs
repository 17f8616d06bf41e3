using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The formats that a request has chosen. Null leaves a format to be guessed.</summary>
internal readonly record struct RecordFormats(ByteFormat? Key, ByteFormat? Value)
{
    private static readonly string[] Names = ["auto", .. ReadablePreview.Formats];

    public static ApiParameter KeyParameter { get; } =
        new("key_format", ParameterKind.Text, $"The format of readable keys: {string.Join(", ", Names)}.");

    public static ApiParameter ValueParameter { get; } =
        new("value_format", ParameterKind.Text, "The format of readable values, like key_format.");

    public static RecordFormats Of(HttpContext context) => new(Read(context, KeyParameter), Read(context, ValueParameter));

    private static ByteFormat? Read(HttpContext context, ApiParameter parameter) =>
        Enum.TryParse(RequestParameters.Choice(context, parameter.Name, Names), ignoreCase: true, out ByteFormat format) ? format : null;
}
