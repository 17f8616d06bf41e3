using System.Text.Json;

namespace StreamCoord.Gateway.Http.Tests;

public sealed class ImportCsvTests
{
    private const string Table = "text/csv; header=present";

    [Theory]
    [InlineData("id,name,note\r\n1,pear,\"a, \"\"b\"\"\"\r\n2,fig,\r\n")]
    [InlineData("id,name,note\r1,pear,\"a, \"\"b\"\"\"\r2,fig,\r")]
    [InlineData("id;name;note\n1;pear;\"a, \"\"b\"\"\"\n2;fig\n")]
    [InlineData("\ufeffid\tname\tnote\n1\tpear\t\"a, \"\"b\"\"\"\n\n2\tfig\t\n")]
    [InlineData("sep=;\r\n\"id\"; \"name\" ;\"note\";\r\n\r\n1 ; pear;\"a, \"\"b\"\"\";;\r\n\"2\";\"fig\";\"\";\r\n;;;\r\n")]
    public async Task A_table_is_read_as_spreadsheets_save_it(string table)
    {
        await using GatewayHost host = await GatewayHost.StartAsync();

        Assert.Equal(200, (await host.ImportAsync("t", table, Table, "?key=ID")).Status);

        Assert.Equal(
            ["""{"id":"1","name":"pear","note":"a, \"b\""}""", """{"id":"2","name":"fig","note":""}"""],
            host.Cluster.Partition("t", 0).Values
        );
        Assert.Equal(["1"u8.ToArray(), "2"u8.ToArray()], host.Cluster.Partition("t", 0).Records().Select(record => record.Key!));
    }

    [Theory]
    [InlineData("Artikel;Preis, netto\nApfel;2\n", """{"Artikel":"Apfel","Preis, netto":"2"}""")]
    [InlineData("sep=;\nArtikel;Preis, netto\nApfel;1,50\n", """{"Artikel":"Apfel","Preis, netto":"1,50"}""")]
    [InlineData("Artikel;Preis, netto;Menge\nApfel;1,50;3\n", """{"Artikel":"Apfel","Preis, netto":"1,50","Menge":"3"}""")]
    [InlineData("\"a;b\",c\n1;2,3\n", """{"a;b":"1;2","c":"3"}""")]
    [InlineData("size,name\n5\" pipe,\"a,b\"\n", """{"size":"5\" pipe","name":"a,b"}""")]
    [InlineData("größe,name\n\u00a0süß\u00a0,\" é \"\n", """{"größe":"süß","name":" é "}""")]
    public async Task A_cell_may_contain_other_separators_and_quotes(string table, string value)
    {
        await using GatewayHost host = await GatewayHost.StartAsync();

        Assert.Equal(200, (await host.ImportAsync("t", table, Table)).Status);

        Assert.Equal([value], host.Cluster.Partition("t", 0).Values);
    }

    [Theory]
    [InlineData("text/csv", "?key=id", """{"id":"7"}""")]
    [InlineData("text/csv; header=\"present\"", "", """{"id":"7"}""")]
    [InlineData("Text/CSV; Header=Present", "", """{"id":"7"}""")]
    [InlineData("text/csv; header=absent", "", "id", "7")]
    [InlineData("text/csv", "", "id", "7")]
    public async Task A_header_parameter_or_a_key_column_selects_a_table(string contentType, string query, params string[] values)
    {
        await using GatewayHost host = await GatewayHost.StartAsync();

        Assert.Equal(200, (await host.ImportAsync("t", "id\n7\n", contentType, query)).Status);

        Assert.Equal(values, host.Cluster.Partition("t", 0).Values);
    }

    [Theory]
    [InlineData(400, "text/plain", "?key=id")]
    [InlineData(400, "text/csv; header=absent", "?key=id")]
    [InlineData(415, "text/csv; header=true", "")]
    public async Task A_parameter_that_would_be_ignored_is_refused(int status, string contentType, string query)
    {
        await using GatewayHost host = await GatewayHost.StartAsync();

        Answer answer = await host.ImportAsync("t", "id\n7\n", contentType, query);

        Assert.Equal(status, answer.Status);
        Assert.Contains("header=present", answer.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_open_quote_is_not_buffered_beyond_the_limit_of_a_line()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t", 1, ("max.message.bytes", "1000"));

        Answer answer = await host.ImportAsync("t", "id,name\n\n1,\"pear\n" + string.Concat(Enumerable.Repeat("2,fig\n", 50_000)), Table);

        Assert.Equal(413, answer.Status);
        Assert.Matches("Line 3: .*quoted cell", answer.Body);
    }

    [Fact]
    public async Task A_cell_may_have_several_lines()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();

        Assert.Equal(200, (await host.ImportAsync("t", "a,b\r\n1,\"x\r\n\r\ny\"\r\n2,z", Table)).Status);

        Assert.Equal(["""{"a":"1","b":"x\n\ny"}""", """{"a":"2","b":"z"}"""], host.Cluster.Partition("t", 0).Values);
        Assert.All(host.Cluster.Partition("t", 0).Records(), record => Assert.Null(record.Key));
    }

    [Fact]
    public async Task A_table_is_resumed_at_the_first_line_of_a_wrong_row()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t", 2, ("max.message.bytes", "1000"));
        string[] rows = ["id,note", .. Enumerable.Range(0, 300).Select(i => $"{i},\"a\nb\"")];
        string wrong = string.Join('\n', rows).Replace("150,\"a\nb\"", "150,\"a\nb", StringComparison.Ordinal);

        JsonElement problem = (await host.ImportAsync("t", wrong, Table, "?key=id")).Problem(400, "INVALID_REQUEST");

        Assert.Equal((302, "302"), (problem.GetProperty("line").GetInt32(), problem.GetProperty("resume").GetString()));
        Assert.Equal(200, (await host.ImportAsync("t", string.Join('\n', rows), Table, "?key=id&resume=302")).Status);
        Assert.Equal(300, Enumerable.Range(0, 2).SelectMany(partition => host.Cluster.Partition("t", partition).Values).Distinct().Count());
        Assert.Equal(300, Enumerable.Range(0, 2).Sum(partition => host.Cluster.Partition("t", partition).Values.Count));
    }

    [Theory]
    [InlineData(3, "above the header", "Orders\n\nid,name\n1,pear\n")]
    [InlineData(3, "'Report 2026', seems to be a title", "Report 2026\n\nid;name\n1;a\n")]
    [InlineData(2, "seems to be a title", "Report, 2026\nid\tname\n1\ta\n")]
    [InlineData(3, "seems to be a title", "Report\nOctober\n\"id\"|\"name\"\n1|a\n")]
    [InlineData(1, "above the header", "Orders,,\nid,name\n1,pear\n", "?key=id")]
    [InlineData(1, "unique, non-empty column names", "fruit,,fruit\nid,name,note\n1,2,3\n")]
    [InlineData(2, "3 columns", "id,price\n1,2,50\n")]
    [InlineData(2, "does not end", "id,name\n1,\"pear\n2,fig")]
    [InlineData(2, "3 columns", "id,name\n1,\"a\nb\",5\" x\n2,c\n3,\"\"\"\n")]
    [InlineData(2, "written twice", "id,name\n1,\"5\" pipe\"\n")]
    [InlineData(2, "written twice", "size,name\n5\" x,\"pipe\n2,fig\n")]
    [InlineData(2, "seems to be a title", "Report, 2026\nid;price\n1;1,5\n2;2,5\n")]
    [InlineData(2, "sep=;", "Artikel;Preis, netto\nApfel;1,50\nBirne;2,00\n")]
    [InlineData(1, "ASCII", "sep=§\na§b\n1§2\n")]
    [InlineData(3, "cut off", "id,name,note\n1,pear,a\n2,fi")]
    [InlineData(4, "cut off", "\ufeffsep=;\r\nid;name;note\r\n1;pear;a\r\n2")]
    [InlineData(3, "cut off", "id,name\n1,pear\n2,\"fi")]
    public async Task A_table_that_would_be_misread_is_refused_with_its_cause(int line, string cause, string table, string query = "")
    {
        await using GatewayHost host = await GatewayHost.StartAsync();

        JsonElement problem = (await host.ImportAsync("t", table, Table, query)).Problem(400, "INVALID_REQUEST");

        Assert.Contains(cause, problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.Equal(line, problem.GetProperty("line").GetInt32());
        Assert.Empty(host.Cluster.Partition("t", 0).Values);
    }
}
