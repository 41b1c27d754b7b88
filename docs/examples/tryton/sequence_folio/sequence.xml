<?xml version="1.0"?>
<tryton>
    <data>
        <!-- The form of strict sequences inherits this one. -->
        <record model="ir.ui.view" id="sequence_view_form">
            <field name="model">ir.sequence</field>
            <field name="inherit" ref="ir.sequence_view_form"/>
            <field name="name">sequence_form</field>
        </record>
    </data>
    <data noupdate="1">
        <record model="ir.cron" id="cron_settle">
            <field name="method">sequence_folio.number|settle</field>
            <field name="interval_number" eval="1"/>
            <field name="interval_type">hours</field>
        </record>
    </data>
</tryton>
